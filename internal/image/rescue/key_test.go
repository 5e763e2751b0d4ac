//go:build cluster || soak

package rescue_test

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"testing"

	adv "github.com/siderolabs/go-adv/adv/talos"
	"github.com/siderolabs/talos/pkg/machinery/meta"
	"golang.org/x/crypto/ssh"

	"bastide/internal/image/rescue"
	"bastide/internal/plan/blueprint"
	"bastide/internal/sim/baremetal"
	"bastide/internal/sim/hardware"
)

// volumes are partitions by the ID of their volume.
type volumes map[string][]hardware.Partition

func (vs volumes) Partitions(v hardware.Volume) ([]hardware.Partition, error) {
	return slices.Clone(vs[v.ID]), nil
}

func (vs volumes) WritePartition(v hardware.Volume, label string, content []byte) error {
	vs[v.ID][slices.IndexFunc(vs[v.ID], func(p hardware.Partition) bool { return p.Label == label })].Content = content
	return nil
}

func TestKeyIsWrittenOnlyWhereItOpensSomething(t *testing.T) {
	const id, turned, other = "a7ab9055-5fe2-4009-afd0-7787399e6755", "5590aba7-e25f-0940-afd0-7787399e6755", "0c1d2e3f-5fe2-4009-afd0-7787399e6755"
	values := map[adv.Tag]adv.Value{meta.StateEncryptionConfig: []byte(`{"EncryptionProvider":"luks2"}`), meta.Upgrade: []byte("B")}
	used, err := (&adv.ADV{Tags: values}).Bytes()
	if err != nil {
		t.Fatal(err)
	}
	rest := bytes.Repeat([]byte{7}, 1<<20-adv.Size) // the boot loader's values are at the end
	used = append(used, rest...)
	blank := append(make([]byte, adv.Size), rest...)
	torn := slices.Clone(used)
	torn[100]++
	for name, c := range map[string]struct {
		meta             []byte
		state, ephemeral string // the UUIDs of their keys; empty for no encryption
		want             string // the UUID that META gets
		fails            bool
	}{
		"both disks":              {meta: used, state: id, ephemeral: id, want: id},
		"bytes in reverse order":  {meta: used, state: turned, ephemeral: turned, want: turned},
		"a new system disk":       {meta: blank, ephemeral: id, want: id},
		"one damaged copy":        {meta: torn, state: id, want: id},
		"nothing is encrypted":    {meta: used},
		"another server's disks":  {meta: used, state: other, ephemeral: other, fails: true},
		"another's second disk":   {meta: used, state: id, ephemeral: other, fails: true},
		"two damaged copies":      {meta: blank, state: id, fails: true},
		"no system disk is shown": {ephemeral: id, fails: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			disks := volumes{"second": {dataPartition("EPHEMERAL", c.ephemeral)}}
			if c.meta != nil {
				disks["system"] = []hardware.Partition{{Label: "META", SizeBytes: 1 << 20, Content: c.meta}, dataPartition("STATE", c.state)}
			}
			l := newLab(t)
			all := baremetal.New(baremetal.Options{Dir: t.TempDir(), Volumes: disks})
			m := l.server.Machine
			m.BootsRescue, m.Volumes = true, []hardware.Volume{{ID: "system", SizeBytes: 20e9}, {ID: "second", SizeBytes: 20e9}}
			all.PowerOn(hardware.Metal{Machine: m, Rescue: &hardware.Rescue{User: "root", Lacks: []string{"cryptsetup"},
				AuthorizedKeys: []string{string(ssh.MarshalAuthorizedKey(l.key.PublicKey()))}}})
			encrypted, err := rescue.Keys{LookupEnv: l.layer.LookupEnv, Limits: l.layer.Limits}.Write(t.Context(), m.PublicIPs[0], l.key, id)
			all.PowerOff(m.ServerID)

			if (err != nil) != c.fails || errors.Is(err, blueprint.ErrWrongKey) != (c.ephemeral == other) || (err == nil && encrypted != (c.want != "")) {
				t.Fatalf("encrypted: %v, %v", encrypted, err)
			}
			if c.meta == nil {
				return
			}
			now := disks["system"][0].Content
			if c.want == "" {
				if !bytes.Equal(now, c.meta) {
					t.Error("META has changed")
				}
				return
			}
			want := map[adv.Tag]adv.Value{meta.UUIDOverride: []byte(c.want)}
			if c.state != "" {
				maps.Copy(want, values)
			}
			wantMeta(t, now, want, rest)
		})
	}
}

// dataPartition is a partition that Talos has encrypted with the key of a UUID, or a plain one if uuid is empty.
func dataPartition(label, uuid string) hardware.Partition {
	if uuid == "" {
		return hardware.Partition{Label: label, Format: "xfs"}
	}
	return hardware.Partition{Label: label, Format: "crypto_LUKS", Passphrases: []string{uuid + label}}
}

// wantMeta checks that both copies in META have exactly some values, and that rest follows them.
func wantMeta(t *testing.T, content []byte, want map[adv.Tag]adv.Value, rest []byte) {
	t.Helper()
	for _, from := range []int{0, adv.Length} {
		got, err := adv.NewADV(bytes.NewReader(content[from : from+adv.Length]))
		if err != nil || !maps.EqualFunc(got.Tags, want, func(a, b adv.Value) bool { return bytes.Equal(a, b) }) {
			t.Errorf("the copy at %d is %v, %v", from, got, err)
		}
	}
	if !bytes.Equal(content[adv.Size:], rest) {
		t.Error("the end of META has changed")
	}
}

func (volumes) UserVolumes(string) (map[string]int64, error) { return map[string]int64{}, nil }
