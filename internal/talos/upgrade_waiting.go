package talos

import (
	"bytes"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// EarlierKubernetes is the version that the whole cluster runs, if the file asks for a later minor version and that
// upgrade has not begun. Otherwise it is empty, also if that is not certain. It makes no call.
func (c *Cluster) EarlierKubernetes() string {
	seen := c.observed
	if c.recovery == nil && seen.health.Blank() { // no API server ever ran, and the version may be the reason
		return ""
	}
	var versions []string
	voters := 0
	for _, s := range seen.sights {
		runs := c.kubernetesOn(s)
		if s.node.Role == estate.RoleControlPlane {
			if len(runs) > 0 {
				voters++
			} else if c.recovery == nil && c.joined(s.node, seen.health, seen.known) {
				return "" // the upgrade may have begun there
			}
		}
		if !s.node.Frozen {
			versions = append(versions, runs...)
		}

		// This spares the usual plan from parsing the configuration of every node.
		if len(versions) > 0 && !config.EarlierMinor(versions[0], "v"+c.estate.Kubernetes.Version) {
			return ""
		}
	}
	versions = slices.Compact(versions)
	if voters == 0 || len(versions) != 1 {
		return ""
	}
	if talos, _ := estate.MinorOf(c.estate.Talos.Version); config.EarlierMinor(versions[0], oldestRelease(talos.Oldest)) {
		return "" // a new node would get a Talos that cannot run it
	}
	return strings.TrimPrefix(versions[0], "v")
}

// oldestRelease is the first release of a minor version, such as v1.32.0 for 1.32.
func oldestRelease(minor string) string { return "v" + minor + ".0" }

// kubernetesOn lists the versions of a node's programs of Kubernetes. It is empty if they were not read.
func (c *Cluster) kubernetesOn(s sight) (versions []string) {
	node, _ := nodeNamed(c.observed.known, s.node.Name)
	if s.contact.State != reach.Ours || s.err != nil || (c.reader != nil && !node.Ready) {
		return nil
	}
	images, err := imagesOn(s, c.renderer)
	if err != nil {
		return nil
	}
	for _, image := range images {
		if version := config.VersionOf(image); version != "" {
			versions = append(versions, version)
		}
	}
	return versions
}

// NeedsUpgrade says whether the nodes differ from the file in a way that only an upgrade changes. It makes no call.
func (c *Cluster) NeedsUpgrade() bool {
	return slices.ContainsFunc(c.observed.sights, func(s sight) bool {
		if s.node.Frozen || s.contact.State != reach.Ours || s.err != nil {
			return false
		}
		node, _ := nodeNamed(c.observed.known, s.node.Name) // the kubelets come last
		return (c.outdated(s.node, s.runs) && !c.takesBack(s.runs)) ||
			config.EarlierMinor(node.KubeletVersion, "v"+c.estate.Kubernetes.Version)
	})
}

// imagesOn returns the images in a node's configuration. It parses only one that differs from the file's.
func imagesOn(s sight, r *config.Renderer) (config.Images, error) {
	if wanted, rendered := r.Last(s.node.Name); rendered && bytes.Equal(wanted.Bytes(), s.texts.Active) {
		return wanted.Images(), nil
	}
	return config.ImagesOf(s.texts.Active)
}
