package sim

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/netip"

	"bastide/internal/sim/api"
	"bastide/internal/sim/factory"
	"bastide/internal/sim/fault"
	"bastide/internal/sim/hardware"
)

// Prepared is what exists at Scaleway before bastide runs: a project, a block snapshot
// with a Talos disk in each zone (if it has a name), an SSH key, domains, and an API key
// with certain rights.
type Prepared struct {
	Project      string   `json:"project"`
	Zones        []string `json:"zones"`
	Snapshot     string   `json:"snapshot"`
	TalosVersion string   `json:"talosVersion"`
	Extensions   []string `json:"extensions"`
	KernelArgs   []string `json:"kernelArgs,omitempty"`
	Arch         string   `json:"arch,omitempty"` // of the snapshot: arm64, or empty for amd64
	// Images are further snapshots, which bastide imported earlier.
	Images []PreparedImage `json:"images,omitempty"`
	SSHKey string          `json:"sshKey"`
	// Volumes are empty block volumes.
	Volumes []PreparedVolume `json:"volumes,omitempty"`
	// Admin is that of api.Seed.
	Admin netip.Addr `json:"admin,omitzero"`
	// Domains are the account's; without a list, every domain is.
	Domains []string `json:"domains,omitempty"`
	// RegistryTaken are names of other customers.
	RegistryTaken []api.SeedTaken `json:"registryTaken,omitempty"`
	// Elsewhere is an S3 store of another provider, for copies off site.
	Elsewhere *Elsewhere `json:"elsewhere,omitempty"`
	// Clock and Quotas are those of api.Seed.
	Clock  string         `json:"clock,omitempty"`
	Quotas map[string]int `json:"quotas,omitempty"`
	// Verified says that the account has a verified identity, so that it may send mail.
	Verified bool `json:"verified,omitempty"`
	// Instance is that of api.Seed.
	Instance fault.Instance `json:"instance,omitzero"`
	// Seeded adds the keys disprove and bastion.
	fault.Seeded
	// Permissions are the rights that the API key lacks, or all that it has.
	Permissions *Permissions `json:"permissions,omitempty"`
}

// PreparedImage is a snapshot with the disk for one processor: arm64, or empty for amd64.
type PreparedImage struct {
	Name string   `json:"name"`
	Zone string   `json:"zone"`
	Arch string   `json:"arch,omitempty"`
	Tags []string `json:"tags"`
	// Schematic is its text for the Image Factory. Without it, the disk has the extensions of the seed.
	Schematic string `json:"schematic,omitempty"`
}

// PreparedVolume is an empty block volume.
type PreparedVolume = api.SeedVolume

// Permissions name products ("iam"), products with an action ("lb:write") or
// IAM's permission sets ("SecretManagerSecretAccess").
type Permissions struct {
	Deny []string `json:"deny,omitempty"`
	Only []string `json:"only,omitempty"` // permission sets; nil means all
}

// talosDiskBytes is the size of a Talos amd64 disk image, 4247 MiB, rounded up to a whole
// gigabyte, as block storage does.
const talosDiskBytes = 5e9

// ParseSeed reads the file of sim serve --seed: the region's content, and the store
// elsewhere, if any.
func ParseSeed(text []byte) (api.Seed, *Elsewhere, error) {
	var p Prepared
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(&p); err != nil {
		return api.Seed{}, nil, err
	}
	s, err := p.seed()
	return s, p.Elsewhere, err
}

func (p Prepared) seed() (api.Seed, error) {
	s := api.Seed{Projects: []api.SeedProject{{ID: p.Project}}}
	if a := p.Admin; a.IsValid() && (!a.Is4() || a.IsLoopback() || a.IsMulticast() || a.IsUnspecified()) {
		return s, fmt.Errorf("admin: %s is no IPv4 address of a host on the internet", a)
	}
	if err := p.Instance.Check(); err != nil {
		return s, fmt.Errorf("instance: %w", err)
	}
	id, err := factory.SchematicID(p.Extensions, p.KernelArgs)
	if err != nil {
		return s, err
	}
	image := hardware.TalosImage{Arch: p.Arch, Version: p.TalosVersion, Schematic: id, Extensions: p.Extensions, KernelArgs: p.KernelArgs}
	for _, zone := range p.Zones {
		if p.Snapshot == "" {
			break // the client imports one
		}
		s.Snapshots = append(s.Snapshots, api.SeedSnapshot{
			Project: p.Project, Zone: zone, Name: p.Snapshot, SizeBytes: talosDiskBytes, Image: &image,
		})
	}
	for _, i := range p.Images {
		disk := image
		if i.Schematic != "" {
			if disk, err = factory.ContentOf(i.Schematic); err != nil {
				return s, fmt.Errorf("the schematic of %s: %w", i.Name, err)
			}
		}
		disk.Version = p.TalosVersion
		disk.Arch = i.Arch
		s.Snapshots = append(s.Snapshots, api.SeedSnapshot{Project: p.Project, Zone: i.Zone, Name: i.Name, Tags: i.Tags, SizeBytes: talosDiskBytes, Image: &disk})
	}
	if p.SSHKey != "" {
		s.SSHKeys = append(s.SSHKeys, api.SeedSSHKey{Project: p.Project, Name: "admin", PublicKey: p.SSHKey})
	}
	for _, d := range p.Domains {
		s.Domains = append(s.Domains, api.SeedDomain{Project: p.Project, Domain: d})
	}
	s.RegistryTaken = p.RegistryTaken
	s.Volumes = p.Volumes
	s.Quotas = p.Quotas
	s.Verified = p.Verified
	s.Readings = p.Seeded
	s.Instance = p.Instance
	s.Clock, s.Admin = p.Clock, p.Admin
	if p.Permissions != nil {
		s.Permissions = &api.Credential{Deny: p.Permissions.Deny, PermissionSets: p.Permissions.Only}
	}
	return s, nil
}
