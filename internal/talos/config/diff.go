package config

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/container"
	"github.com/siderolabs/talos/pkg/machinery/config/types/network"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
)

// Digest identifies the settings of a configuration: SHA-256 over its canonical form. It survives
// comments and another order, as after an upgrade of Kubernetes by talosctl, and is the same for
// both forms. It reveals no secret.
func Digest(text []byte) (string, error) {
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		return "", fmt.Errorf("read machine configuration: %w", err)
	}
	return digestOf(p)
}

// DigestOf is the digest of what the node holds: that of this configuration if both say the same.
// Most nodes hold the same bytes, which it does not parse.
func (c Rendered) DigestOf(text []byte) (string, error) {
	if bytes.Equal(text, c.bytes) || c.heldBy(text) {
		return c.Digest, nil
	}
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		return "", fmt.Errorf("read machine configuration: %w", err)
	}
	digest, err := digestOf(p)
	if err != nil || c.provider == nil {
		return digest, err
	}
	kept, _, err := c.keep(c.older.Provider, p)
	if err != nil {
		return "", err
	}
	if !c.frozen {
		kept = view{kept, c.older.rest, c.older.newer}
	}
	wanted, err := digestOf(kept)
	if digest == wanted {
		digest = c.Digest
	}
	return digest, err
}

func digestOf(p config.Provider) (string, error) {
	v, err := older(p)
	if err != nil {
		return "", err
	}
	if p, err = normalized(v.Provider); err != nil {
		return "", err
	}
	c, err := canonical(p)
	if err != nil {
		return "", err
	}
	text, err := encode(c)
	if err != nil {
		return "", fmt.Errorf("encode machine configuration: %w", err)
	}
	return digestText(append(text, v.rest...)), nil
}

func digestText(text []byte) string {
	sum := sha256.Sum256(text)
	return "sha256:" + hex.EncodeToString(sum[:12])
}

// canonical puts the documents in a fixed order; the encoder does that for keys.
func canonical(p config.Provider) (*container.Container, error) {
	docs := slices.Clone(p.Documents()) // to put in order; the documents themselves are only read
	slices.SortStableFunc(docs, func(a, b documents.Document) int { return strings.Compare(documentName(a), documentName(b)) })
	return container.New(docs...)
}

func documentName(d documents.Document) string {
	name := d.Kind()
	if named, ok := d.(documents.NamedDocument); ok {
		name += "/" + named.Name()
	}
	return name
}

// Change is what would change on a node.
type Change struct {
	Lines     []string // unified diff; secrets are masked
	Mode      Mode
	Idle      bool       // only the next upgrade reads it
	Firewall  bool       // only the node's firewall changes, so no program restarts
	APIAccess bool       // only the access of pods to the Talos API changes
	Logins    bool       // a login for a registry changes
	Conflicts []Conflict // what a running control plane must not change

	OnlyRelease Release // zero unless nothing but the version of Kubernetes changes

	Unmask func() ([]string, error) // returns the changed lines with their secrets
}

// Compare says what it would change to apply want to a node that has have. The result contains no
// secret, but says if one differs. filled are the secrets of patches, which may be in any field.
func Compare(have, want []byte, filled ...string) (Change, error) {
	old, err := configloader.NewFromBytes(have)
	if err != nil {
		return Change{}, fmt.Errorf("read the node's configuration: %w", err)
	}
	wanted, err := configloader.NewFromBytes(want)
	if err != nil {
		return Change{}, fmt.Errorf("read the wanted configuration: %w", err)
	}
	was, err := older(old)
	if err != nil {
		return Change{}, err
	}
	next, err := older(wanted)
	if err != nil {
		return Change{}, err
	}
	if was.newer != next.newer { // only one has the documents of Talos 1.14
		if old, err = normalized(was.Provider); err != nil {
			return Change{}, err
		}
		if wanted, err = normalized(next.Provider); err != nil {
			return Change{}, err
		}
	}
	text, err := differences(old, wanted, filled)
	if err != nil {
		return Change{}, err
	}

	change, err := changeOf(was, next, text)
	if err != nil {
		return change, err
	}
	change.OnlyRelease = onlyRelease(have, was, next)
	change.Unmask = func() ([]string, error) { return unmaskedLines(old, wanted) }
	return change, nil
}

func changeOf(old, wanted view, text string) (c Change, err error) {
	c = Change{Lines: lines(text), Conflicts: conflicts(old, wanted), Logins: !sameLogins(old, wanted)}
	if c.Mode, err = modeOf(old, wanted); err != nil {
		return Change{}, err
	}
	if c.Idle, err = onlyIn(old, wanted, func(from, to *v1alpha1.MachineConfig) { to.MachineInstall = from.MachineInstall }); err != nil {
		return Change{}, err
	}
	if c.APIAccess, err = onlyIn(old, wanted, levelAPIAccess); err != nil {
		return Change{}, err
	}
	if c.Mode == WithoutReboot {
		if c.Firewall, err = onlyFirewall(old, wanted); err != nil {
			return Change{}, err
		}
	}
	if len(c.Lines) == 0 {
		same, err := sameDigest(old, wanted)
		if err != nil {
			return Change{}, err
		}
		if !same {
			c.Lines = []string{"only secret values differ"}
		}
	}
	return c, nil
}

// lines are those of a unified diff without its head. In each block the old lines come first: the
// library mixes them.
func lines(diff string) []string {
	var out, added []string
	for line := range strings.Lines(diff) {
		line = strings.TrimRight(line, "\n")
		switch {
		case strings.HasPrefix(line, "--- "), strings.HasPrefix(line, "+++ "):
		case strings.HasPrefix(line, "+"):
			added = append(added, line)
		case strings.HasPrefix(line, "-"):
			out = append(out, line)
		default:
			out, added = append(append(out, added...), line), nil
		}
	}
	return append(out, added...)
}

func sameDigest(a, b config.Provider) (bool, error) {
	x, err := digestOf(a)
	if err != nil {
		return false, err
	}
	y, err := digestOf(b)
	return x == y, err
}

// onlyIn says whether two configurations differ only in some fields of machine, which level makes
// equal.
func onlyIn(have, want view, level func(from, to *v1alpha1.MachineConfig)) (bool, error) {
	old, next := have.RawV1Alpha1(), want.RawV1Alpha1()
	if old == nil || next == nil || old.MachineConfig == nil || next.MachineConfig == nil || have.newer != want.newer {
		return false, nil // another form changes the arguments of programs
	}
	leveled := next.MachineConfig.DeepCopy()
	if level(old.MachineConfig, leveled); reflect.DeepEqual(leveled, next.MachineConfig) {
		return false, nil // these fields do not differ
	}
	as, err := want.PatchV1Alpha1(func(c *v1alpha1.Config) error {
		c.MachineConfig = leveled
		return nil
	})
	if err != nil {
		return false, err
	}
	return sameDigest(have, view{as, want.rest, want.newer})
}

func levelAPIAccess(from, to *v1alpha1.MachineConfig) {
	if from.MachineFeatures != nil && to.MachineFeatures != nil {
		to.MachineFeatures.KubernetesTalosAPIAccessConfig = from.MachineFeatures.KubernetesTalosAPIAccessConfig
	}
}

// onlyFirewall says whether two configurations are equal except for rules of the node's firewall.
func onlyFirewall(have, want view) (bool, error) {
	if have.newer != want.newer {
		return false, nil
	}
	open := [2]view{have, want}
	for i, v := range open {
		c, err := container.New(slices.DeleteFunc(slices.Clone(v.Documents()), func(d documents.Document) bool {
			return d.Kind() == network.RuleConfigKind || d.Kind() == network.DefaultActionConfig
		})...)
		if err != nil {
			return false, err
		}
		open[i].Provider = c
	}
	return sameDigest(open[0], open[1])
}

// reboots follows Talos 1.13: everything under cluster, most of machine and all other documents
// take effect at once. The rest of machine needs a reboot, as do settings of etcd, which Talos
// accepts at once and uses when etcd restarts. The node decides when it is asked to apply.
func reboots(have, want *v1alpha1.Config) bool {
	if have == nil || want == nil || have.MachineConfig == nil || want.MachineConfig == nil {
		return true
	}
	a, b := have.ClusterConfig, want.ClusterConfig
	if a != nil && b != nil && !reflect.DeepEqual(a.EtcdConfig, b.EtcdConfig) {
		return true
	}
	next := want.DeepCopy()
	next.ConfigDebug, next.ClusterConfig = have.ConfigDebug, have.ClusterConfig
	m, old := next.MachineConfig, have.MachineConfig
	m.MachineCA, m.MachineAcceptedCAs, m.MachineCertSANs = old.MachineCA, old.MachineAcceptedCAs, old.MachineCertSANs
	m.MachineTime, m.MachineNetwork, m.MachineRegistries = old.MachineTime, old.MachineNetwork, old.MachineRegistries
	m.MachineInstall, m.MachineSysfs, m.MachineSysctls = old.MachineInstall, old.MachineSysfs, old.MachineSysctls
	m.MachineLogging, m.MachineControlPlane, m.MachineKubelet = old.MachineLogging, old.MachineControlPlane, old.MachineKubelet
	m.MachineKernel, m.MachinePods, m.MachineSeccompProfiles = old.MachineKernel, old.MachinePods, old.MachineSeccompProfiles
	m.MachineNodeAnnotations, m.MachineNodeLabels, m.MachineNodeTaints = old.MachineNodeAnnotations, old.MachineNodeLabels, old.MachineNodeTaints
	if m.MachineFeatures != nil && old.MachineFeatures != nil {
		f, o := m.MachineFeatures, old.MachineFeatures
		f.KubernetesTalosAPIAccessConfig, f.KubePrismSupport, f.HostDNSSupport = o.KubernetesTalosAPIAccessConfig, o.KubePrismSupport, o.HostDNSSupport
		f.ImageCacheSupport, f.FeatureNodeAddressSortAlgorithm = o.ImageCacheSupport, o.FeatureNodeAddressSortAlgorithm
	}
	return !reflect.DeepEqual(have, next)
}
