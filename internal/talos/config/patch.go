package config

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/types/k8s"
	"github.com/siderolabs/talos/pkg/machinery/config/types/meta"
	"github.com/siderolabs/talos/pkg/machinery/config/types/network"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// draft is a configuration between two patches.
type draft struct {
	config.Provider
	older    view
	warnings []string // of Talos
	invalid  error    // why Talos would refuse it, which a later patch may correct

	blamed map[string]func() culprit // by line of invalid

	texts    map[string][]byte    // the documents that all nodes of a pool share, encoded
	openings []documents.Document // bastide's own part of their firewall
}

// draft reads a configuration back, which finds mistakes that only the whole shows, and checks
// it. where is the file of the last change.
func (r rules) draft(p config.Provider, where string, docs []*yaml.Node) (d draft, err error) {
	if d.Provider, _, err = reread(p); err != nil {
		return d, r.unapplied(where, docs, err)
	}
	if d.older, err = older(d.Provider); err != nil {
		return d, r.unapplied(where, docs, err)
	}
	if breach := r.check(d); breach != nil {
		return d, r.refuse(breach, where, docs)
	}
	d.warnings, d.invalid = r.judge(withoutOlderHostname(d.Provider))
	d.warnings = append(r.usable(d.warnings, d.Provider), r.missingDisks(d.Provider)...)
	return d, nil
}

// of is a pool's configuration for one of its nodes.
func (d draft) of(name string, sans []string, providerID string, vlan *wiring, privateFirst bool) draft {
	d.texts = maps.Clone(d.texts)
	personal := func(p config.Provider) config.Provider {
		p = p.Clone()
		newer := slices.ContainsFunc(p.Documents(), func(d documents.Document) bool { return d.Kind() == k8s.KubeNodeConfig })
		for _, document := range p.Documents() {
			switch doc := document.(type) {
			case *v1alpha1.Config:
				m := doc.MachineConfig
				m.MachineCertSANs = unique(slices.Concat(sans, m.MachineCertSANs))
				if m.MachineKubelet != nil {
					identify(&m.MachineKubelet.KubeletExtraArgs, providerID)
				}
				vlan.link(m)
				if privateFirst {
					preferPrivateRoute(m)
				}
				if !newer {
					vlan.label(&m.MachineNodeLabels)
				}
			case *k8s.KubeletConfigV1Alpha1:
				identify(&doc.KubeletArgs, providerID)
			case *k8s.KubeNodeConfigV1Alpha1:
				vlan.label(&doc.LabelsConfig)
			case *network.HostnameConfigV1Alpha1:
				doc.ConfigHostname = name
			default:
				continue
			}
			delete(d.texts, documentName(document))
		}
		return p
	}
	if d.Provider = personal(d.Provider); d.older.newer {
		d.older.Provider = personal(d.older.Provider)
	} else {
		d.older.Provider = d.Provider
	}
	return d
}

// text is the configuration as YAML without comments.
func (d draft) text() ([]byte, error) {
	var out [][]byte
	for _, doc := range d.Documents() {
		text, shared := d.texts[documentName(doc)]
		if !shared {
			var err error
			if text, err = encodeDocument(doc); err != nil {
				return nil, err
			}
		}
		out = append(out, text)
	}
	return bytes.Join(out, []byte("---\n")), nil
}

// identify sets the kubelet's provider ID, if the file does not.
func identify(args *meta.Args, providerID string) {
	if _, own := (*args)["provider-id"]; providerID == "" || own {
		return
	}
	if *args == nil {
		*args = meta.Args{}
	}
	(*args)["provider-id"] = meta.NewArgValue(providerID, nil)
}

// patch applies patches in order. It checks the rules after each, to name the file that breaks
// one. It leaves out what it refuses and goes on, to name all mistakes.
func (r *Renderer) patch(d draft, paths []string, rules rules) (draft, error) {
	var refusals []error
	for _, path := range paths {
		var wrong []error
		d, wrong = r.patchWith(d, path, rules)
		for _, err := range wrong {
			if len(refusals) == 0 || !errors.Is(err, configloader.ErrLookupFailed) { // the key may have been left out
				refusals = append(refusals, err)
			}
		}
	}
	if len(refusals) > 0 {
		refusals = append(refusals, d.complaints(rules.node.Name, true)...)
	}
	return d, errors.Join(refusals...)
}

// merged is a configuration with one more patch.
func (r rules) merged(d draft, patch config.Provider, s source) (draft, error) {
	if breach := accepts(patch); breach != nil {
		return d, r.refuse(breach, s.path, s.rest)
	}
	p, err := r.apply(d.Provider, patch, s.rest)
	if err != nil {
		return d, r.unapplied(s.path, s.rest, err)
	}
	next, err := r.draft(withoutDoubles(p), s.path, s.rest)
	next.blamed = r.blame(d, linesOf(next.invalid), s)
	return next, err
}

// withoutDoubles removes duplicates from lists that are sets: merging appends, and a duplicate
// would look like a change.
func withoutDoubles(p config.Provider) config.Provider {
	p = p.Clone()
	for _, set := range sets(p.Documents()) {
		*set = unique(*set)
	}
	for _, d := range p.Documents() {
		switch doc := d.(type) {
		case *k8s.KubeAdmissionControlConfigV1Alpha1:
			uniqueExemptions(doc.MetaName, doc.PluginConfig)
		case *v1alpha1.Config:
			if k := doc.ClusterConfig; k != nil && k.APIServerConfig != nil {
				for _, plugin := range k.APIServerConfig.AdmissionControlConfig {
					if plugin != nil {
						uniqueExemptions(plugin.PluginName, plugin.PluginConfiguration)
					}
				}
			}
		}
	}
	return p
}

// uniqueExemptions keeps each exemption from Pod Security once. Patches repeat kube-system, and the API server
// does not start with it twice.
func uniqueExemptions(plugin string, c meta.Unstructured) {
	exemptions, _ := c.Object["exemptions"].(map[string]any)
	for key, value := range exemptions {
		if items, is := value.([]any); is && plugin == "PodSecurity" {
			seen := map[string]bool{}
			exemptions[key] = slices.DeleteFunc(items, func(item any) bool {
				name, isName := item.(string)
				double := seen[name]
				seen[name] = true
				return isName && double
			})
		}
	}
}

// unique keeps the first of equal strings.
func unique(list []string) []string {
	seen := map[string]bool{}
	return slices.DeleteFunc(list, func(s string) bool {
		double := seen[s]
		seen[s] = true
		return double
	})
}

// sets are the lists in which order and duplicates mean nothing.
func sets(docs []documents.Document) []*[]string {
	var out []*[]string
	for _, d := range docs {
		switch doc := d.(type) {
		case *v1alpha1.Config:
			out = append(out, mainSets(doc)...)
		case *k8s.KubeNodeConfigV1Alpha1:
			out = append(out, &doc.NodeIPConfig.NodeIPValidSubnets)
		case *k8s.KubeAPIServerConfigV1Alpha1:
			out = append(out, &doc.PodCertExtraSANs)
		}
	}
	return out
}

func mainSets(c *v1alpha1.Config) []*[]string {
	var out []*[]string
	if m := c.MachineConfig; m != nil {
		out = append(out, &m.MachineCertSANs)
		if m.MachineKubelet != nil && m.MachineKubelet.KubeletNodeIP != nil {
			out = append(out, &m.MachineKubelet.KubeletNodeIP.KubeletNodeIPValidSubnets)
		}
	}
	if k := c.ClusterConfig; k != nil {
		if k.APIServerConfig != nil {
			out = append(out, &k.APIServerConfig.ExtraCertSANs)
		}
		if k.EtcdConfig != nil {
			out = append(out, &k.EtcdConfig.EtcdAdvertisedSubnets, &k.EtcdConfig.EtcdListenSubnets)
		}
	}
	return out
}

func reread(p config.Provider) (config.Provider, []byte, error) {
	ordered, err := canonical(p)
	if err != nil {
		return nil, nil, err
	}
	text, err := encode(ordered)
	if err != nil {
		return nil, nil, err
	}
	p, err = configloader.NewFromBytes(text)
	return p, text, err
}

// patchesOf lists the patches that a node shares with its pool, in their order.
func (r *Renderer) patchesOf(n estate.Node) []string {
	patches := r.estate.Talos.Patches
	var out []string
	if n.Role == estate.RoleControlPlane && r.estate.Kubernetes.APIServer.AuditWebhook != nil {
		out = append(out, estate.AuditPatchName)
	}
	out = append(out, patches.All...)
	if n.Role == estate.RoleControlPlane {
		out = append(out, patches.ControlPlane...)
	} else {
		out = append(out, patches.Workers...)
	}
	return append(out, patches.Pools[n.Pool]...)
}

// deleted finds the key in the library's error about a deletion.
var deleted = regexp.MustCompile(`path '([^']*)' in document '[^/']*/([^']*)'`)

func (r rules) unapplied(path string, docs []*yaml.Node, err error) error {
	var b *breach
	if errors.As(err, &b) {
		return r.refuse(b, path, docs)
	}
	if m := deleted.FindStringSubmatch(err.Error()); m != nil && errors.Is(err, configloader.ErrLookupFailed) {
		key := strings.TrimPrefix(m[2]+"."+m[1], mainKind+".")
		line, _ := lineOf(docs, key)
		return keyRefusal{outcome.Refuse(at(path, line)+" does not apply to "+r.node.Name,
			"it deletes a key that the configuration does not have: "+strings.ReplaceAll(key, ".[", "["),
			"remove that part, or move it to the patches of the nodes that have it").Because(err), key,
			"is missing", otherBreach}
	}
	return outcome.Refuse(path+" does not apply to "+r.node.Name, withoutTypes(err), "correct the patch").Because(err)
}

func flat(err error) error { return errors.New(strings.Join(linesOf(err), "; ")) }

// linesOf are the single complaints in an error of Talos.
func linesOf(err error) (lines []string) {
	if err == nil {
		return nil
	}
	for line := range strings.Lines(strings.ReplaceAll(err.Error(), "v1alpha1.Config: ", "")) {
		line = strings.TrimSpace(strings.TrimLeft(strings.TrimSpace(line), "*"))
		if line != "" && !strings.HasSuffix(line, "occurred:") && !strings.HasSuffix(line, "errors occurred:") {
			lines = append(lines, line)
		}
	}
	return lines
}

func at(path string, line int) string {
	if line == 0 {
		return path
	}
	return fmt.Sprintf("%s:%d", path, line)
}
