package api

import (
	"cmp"
	"crypto/rand"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"bastide/internal/sim/hardware"
)

// How long actions take in the API, as recorded. The machine itself needs minutes, so a
// server that is ready does not answer yet.
const (
	metalStops   = time.Second
	metalStarts  = time.Second
	metalReboots = 2 * time.Second
	metalBoots   = 3 * time.Minute
)

// rescueUser is who may log in to a rescue system.
const rescueUser = "rescue"

// metalBoot is the body of a start or a reboot.
type metalBoot struct {
	Type string   `json:"boot_type"`
	Keys []string `json:"ssh_key_ids"` // for the rescue system, besides those of the installation
}

// delivered refuses an action on a server that the customer does not have yet, or no more.
func (s *metalServer) delivered() error {
	switch s.Status {
	case "ordered", "delivering", "out_of_stock", "error", "locked":
		return untyped(http.StatusBadRequest, "Server is not delivered")
	case "ready", "stopped":
		return nil
	}
	return transient("server", s.ID, s.Status)
}

// boots reads how a server is to boot. Without a type it boots as before.
func (c *call) boots(s *metalServer) error {
	var in metalBoot
	if err := c.decode(&in); err != nil {
		return err
	}
	if err := s.delivered(); err != nil {
		return err
	}
	if err := c.knownKeys(in.Keys); err != nil {
		return err
	}
	if in.Type == "rescue" && !s.installed() && c.region.faults.Metal().Uninstalled == "refused" {
		return untyped(http.StatusBadRequest, "Server is not installed")
	}
	switch in.Type {
	case "", "unknown_boot_type":
	case "normal", "rescue":
		s.Boot = in.Type
	default:
		return invalid("boot_type", "constraint", "boot type "+in.Type+" does not exist")
	}
	s.Password, s.RescueKeys = "", nil
	if s.Boot == "rescue" {
		s.Password, s.RescueKeys = rand.Text()[:16], in.Keys
	}
	return nil
}

func (c *call) knownKeys(ids []string) error {
	for _, id := range ids {
		if _, ok := c.SSHKeys.get(id); !ok {
			return notFound("ssh_key", id)
		}
	}
	return nil
}

// turns switches a server off, and takes it through a state on its way to another one. If
// that is ready, the machine boots.
func (c *call) turns(s *metalServer, through, to string, d time.Duration) error {
	s.Turn++
	s.Status = through
	change(c.world, c.MetalServers, s)
	c.region.effects.metalOff(s.ID)
	stages := []stage{s.step(d, func(_ *world, s *metalServer) { s.Status = to })}
	if to == "ready" {
		stages = append(stages, s.step(metalBoots, func(w *world, s *metalServer) {
			s.Boots++
			m := w.metal(s)
			if m.Rescue == nil || w.rescueTrouble(s, m.Rescue) {
				w.region.effects.metalOn(m)
			}
		}))
	}
	c.stages(stages...)
	return nil
}

// metal is a server as its firmware sees it.
func (w *world) metal(s *metalServer) hardware.Metal {
	r := s.offer().row
	m := hardware.Metal{Machine: hardware.Machine{ServerID: s.ID, Name: s.Name, Hostname: hostname(s.Name), Zone: s.Zone, Project: s.Project,
		CommercialType: s.offer().Name, RAMBytes: r.int("ram"), CPUs: int(r.int("sockets") * r.int("threads")), NoMetadata: true, NICs: w.vlans(s.ID)}}
	reading := w.region.faults.Metal()
	m.UUID = cmp.Or(reading.UUID, uuid.NewSHA1(uuid.Nil, []byte(s.ID)).String())
	m.BootDisk = max(reading.BootDisk-1, 0)
	m.Swapped = !reading.StableNames && s.Boots%2 == 1
	m.Used = reading.UsedDisks
	for _, ip := range s.IPs {
		m.PublicIPs = append(m.PublicIPs, ip.Address)
	}
	for i, device := range diskNames(s.offer().Disks) {
		d := s.offer().Disks[i]
		m.Disks = append(m.Disks, hardware.MetalDisk{Device: strings.TrimPrefix(device, "/dev/"), Kind: d.Kind, SizeBytes: d.Size})
	}
	if s.Boot != "rescue" {
		return m
	}
	m.Rescue = &hardware.Rescue{User: rescueUser, FreeSudo: reading.FreeSudo}
	if !s.installed() && reading.Uninstalled == "shut" {
		return m
	}
	m.Rescue.Password = s.Password
	if reading.KeysIgnored {
		return m
	}
	keys := s.RescueKeys
	if s.Install != nil {
		keys = append(slices.Clone(s.Install.Keys), keys...)
	}
	for _, id := range keys {
		if k, ok := w.SSHKeys.get(id); ok {
			m.Rescue.AuthorizedKeys = append(m.Rescue.AuthorizedKeys, k.PublicKey)
		}
	}
	return m
}

func startMetalServer(c *call, s *metalServer) error {
	if err := c.boots(s); err != nil {
		return err
	}
	return c.turns(s, "starting", "ready", metalStarts)
}

func stopMetalServer(c *call, s *metalServer) error {
	if err := s.delivered(); err != nil {
		return err
	}
	return c.turns(s, "stopping", "stopped", metalStops)
}

func rebootMetalServer(c *call, s *metalServer) error {
	if err := c.boots(s); err != nil {
		return err
	}
	return c.turns(s, "stopping", "ready", metalReboots)
}
