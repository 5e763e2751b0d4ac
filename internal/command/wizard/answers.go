package wizard

import (
	"bytes"
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"go.yaml.in/yaml/v4"
	"golang.org/x/net/publicsuffix"

	"bastide/internal/estate"
	"bastide/internal/input"
)

// kubernetes is the version of a new estate if no newer patch release can be found. It is the one that
// tools/build.sh builds, so an offline rehearsal runs the version of its file.
const kubernetes = "1.36.3"

// Answers that are no values of the file.
const (
	later  = "later" // leave a placeholder
	newKey = "new"   // create an SSH key
	none   = "none"  // no host, tenant, database or receiver

	elsewhere = "elsewhere" // the host's DNS is not at Scaleway
)

// answers are all that differs between new files, as the user typed it.
type answers struct {
	Name, Mode, Project, Zone       string
	Preset, Postgres                string
	ControlPlanes, ControlPlaneType string
	Workers, WorkerType             string
	Admin, AddressURL, SSHKey       string
	Host, DNSZone, Tenant           string
	Recipient, Talos, Kubernetes    string
	Alerts, Heartbeat               string // secret URLs
}

// defaults make a valid file, so that each answer can be checked alone.
func defaults(dir, recipient string) answers {
	return answers{Name: nameOf(dir), Mode: estate.ModePrivate, Project: later, Zone: "fr-par-1",
		ControlPlanes: "3", ControlPlaneType: "PLAY2-NANO", Workers: "2", WorkerType: "PLAY2-MICRO",
		Preset: custom, Postgres: none, Admin: later, AddressURL: none, SSHKey: newKey,
		Host: none, Tenant: none, Recipient: recipient, Talos: estate.ProvenTalos().Newest,
		Kubernetes: kubernetes, Alerts: none, Heartbeat: none}
}

var notInNames = regexp.MustCompile(`[^a-z0-9]+`)

// nameOf turns the name of a folder into that of an estate.
func nameOf(dir string) string {
	if abs, err := filepath.Abs(dir); err == nil {
		dir = abs
	}
	name := strings.Trim(notInNames.ReplaceAllString(strings.ToLower(filepath.Base(dir)), "-"), "-")
	if name == "" || name[0] < 'a' {
		name = "estate-" + name
	}
	return strings.TrimRight(name[:min(len(name), estate.MaxNameLength)], "-")
}

// respell writes the answers as the estate keeps them, so that any spelling gives the same file.
func (a *answers) respell() {
	for answer, field := range map[*string]string{&a.Mode: "Network.Mode", &a.Project: "Scaleway.Project",
		&a.Zone:             "Scaleway.Zones",
		&a.ControlPlaneType: "ControlPlane.Type", &a.WorkerType: "Pool.Type", &a.Host: "DNS.Zone", &a.DNSZone: "DNS.Zone"} {
		*answer = estate.Spell(field, *answer)
	}
	a.ControlPlanes = strings.TrimSpace(a.ControlPlanes)
	a.Workers = strings.TrimSpace(a.Workers)
	a.AddressURL = cmp.Or(strings.TrimSpace(a.AddressURL), none)
	a.SSHKey = strings.TrimSpace(a.SSHKey)
	a.Tenant = strings.TrimSpace(a.Tenant)
	a.Postgres = strings.TrimSpace(a.Postgres)
	a.Alerts = cmp.Or(strings.TrimSpace(a.Alerts), none)
	a.Heartbeat = cmp.Or(strings.TrimSpace(a.Heartbeat), none)
}

func (a answers) Region() string { return estate.RegionOf(a.Zone) }

// MetalWorkers says whether the workers are servers of Elastic Metal.
func (a answers) MetalWorkers() bool { return estate.IsMetal(a.WorkerType) }

// HasWorkers reports whether applications get a pool. Otherwise they run on the control plane.
func (a answers) HasWorkers() bool { return number(a.Workers) != "0" }

// HasSpareWorker reports whether another worker can take the pods of a dead one.
func (a answers) HasSpareWorker() bool { return a.HasWorkers() && number(a.Workers) != "1" }

// EdgeNodes returns the field that says which nodes of a public estate serve its hosts.
func (a answers) EdgeNodes() string {
	if a.HasWorkers() {
		return "pools: [web]"
	}
	return "onControlPlane: true"
}

// Serves says whether the estate gets an edge.
func (a answers) Serves() bool { return a.Host != none }

// External says that the host's DNS is not at Scaleway.
func (a answers) External() bool { return a.DNSZone == elsewhere }

// HasTenant says whether the estate gets a tenant, and a pool for it.
func (a answers) HasTenant() bool { return a.Tenant != none }

// HasPostgres says whether the estate gets a database.
func (a answers) HasPostgres() bool { return a.Postgres != none }

// Quota leaves a tenant at most half of a worker's processors and three eighths of its memory. The rest is for the
// node's own programs, and for a second tenant.
func (a answers) Quota() estate.Quota {
	q := estate.ModestQuota()
	if t, known := estate.LookupInstanceType(a.WorkerType); known {
		q.CPU = min(q.CPU, estate.CPU(t.Cores)*estate.Core/2)
		q.Memory = min(q.Memory, t.Memory/estate.MiB*3/8*estate.MiB)
	}
	return q
}

// ZoneOfHost is by default the domain that its owner has registered.
func (a answers) ZoneOfHost() string {
	registered, _ := publicsuffix.EffectiveTLDPlusOne(a.Host) // the file's rules say what is wrong with a host
	return cmp.Or(a.DNSZone, registered, a.Host)
}

// Ranges are the admin's addresses. A single address becomes a range of one.
func (a answers) Ranges() []string {
	if a.Admin == later {
		return []string{estate.PlaceholderAdmin}
	}
	ranges := slices.DeleteFunc(a.adminWords(), isCaller)
	for i, r := range ranges {
		if addr, err := netip.ParseAddr(r); err == nil {
			ranges[i] = netip.PrefixFrom(addr, addr.BitLen()).String()
		}
	}
	return ranges
}

// KeyEntry is the entry of admin.sshKeys. A path that the user typed starts at the working directory,
// and one in the file does not.
func (a answers) KeyEntry() (string, error) {
	switch {
	case a.SSHKey == newKey:
		return sshKeyFile + ".pub", nil
	case strings.HasPrefix(a.SSHKey, "~/"), estate.IsInlineSSHKey(a.SSHKey):
		return a.SSHKey, nil
	}
	return filepath.Abs(a.SSHKey)
}

//go:embed estate.yaml.tmpl
var fileTemplate string

// file returns the text of the estate file and what it says. The error is that of bastide validate.
func (a answers) file() ([]byte, *estate.Estate, error) {
	if a.Project == later {
		a.Project = estate.PlaceholderProject
	}
	t, err := template.New("").Funcs(template.FuncMap{"yaml": scalar, "number": number,
		"recommended": estate.Recommended,
		"placeholder": func(s string) bool { return s == estate.PlaceholderProject || s == estate.PlaceholderAdmin },
	}).Parse(fileTemplate)
	if err != nil {
		return nil, nil, err
	}
	var text bytes.Buffer
	if err := t.Execute(&text, a); err != nil {
		return nil, nil, err
	}
	e, err := estate.Parse("", text.Bytes())
	return text.Bytes(), e, err
}

// scalar writes any text as one value of YAML.
func scalar(s string) string {
	if plain, err := yaml.Marshal(s); err == nil && string(plain) == s+"\n" {
		return s
	}
	return strconv.Quote(s)
}

func number(s string) string {
	if n, err := strconv.Atoi(s); err == nil {
		return strconv.Itoa(n)
	}
	return scalar(s)
}

// check says what is wrong with the answers, or with the file of the SSH key.
func (a answers) check(home string) error {
	if err := a.checkReceivers(); err != nil {
		return err
	}
	if a.HasAddressURL() && !a.AdmitsCaller() {
		return errors.New("only a command that admits its caller asks this URL; add --admin " + caller)
	}
	_, _, err := a.file()
	problems, _ := errors.AsType[estate.Problems](err)
	if slices.ContainsFunc(problems, func(p estate.Problem) bool { return p.Path == "scaleway.region" }) {
		return errors.New("an estate cannot use that zone; write one of " + strings.Join(estate.Zones(), ", "))
	}
	if err != nil || a.SSHKey == newKey || estate.IsInlineSSHKey(a.SSHKey) {
		return err
	}
	if a.SSHKey, err = readPublicKey(a.SSHKey, home); err != nil {
		return err
	}
	return a.check(home)
}

// readPublicKey returns the public SSH key in a file.
func readPublicKey(path, home string) (string, error) {
	if rest, ok := strings.CutPrefix(path, "~/"); ok {
		path = filepath.Join(home, rest)
	}
	key, err := input.ReadFile(path, maxFile)
	if err != nil {
		return "", fmt.Errorf("%w; name the file of a public SSH key, or write %s", err, newKey)
	}
	if text, err := input.Text(key); err == nil {
		key = text
	}

	line := strings.TrimSpace(string(key))
	if !estate.IsInlineSSHKey(line) {
		return "", errors.New(path + " is not a public SSH key; name the file that ends in .pub")
	}
	return line, nil
}

// defaultKeys are the files whose private halves bastide finds without a path.
var defaultKeys = []string{"~/.ssh/id_ed25519.pub", "~/.ssh/id_ecdsa.pub", "~/.ssh/id_rsa.pub"}

// inlineDefaultKey replaces such a path with the key itself. On a second admin's machine, the path would mean their
// key, so their up would delete this one.
func (a *answers) inlineDefaultKey(home string) (err error) {
	if slices.Contains(defaultKeys, a.SSHKey) {
		a.SSHKey, err = readPublicKey(a.SSHKey, home)
	}
	return err
}
