//go:build cluster || soak

package rescue_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"bastide/internal/estate"
	"bastide/internal/image/rescue"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/tier"
)

// twins is a lab with two equal disks that cannot discard. Its image has the partitions of Talos.
func twins(t *testing.T) *lab {
	l := newLab(t)
	l.server.Disks[0].Kind, l.server.Disks[1].SizeBytes = "HDD", l.server.Disks[0].SizeBytes
	l.talosOn("sda")
	l.image = l.image[7<<20 : 8<<20+4096] // with a hole
	copy(l.image, l.read("sda", 0, 34*512))
	l.put("sda", 0, make([]byte, 34*512))
	return l
}

func (l *lab) must(rule estate.MetalDisk) {
	l.Helper()
	if err := l.apply(rule); err != nil {
		l.Fatal(err)
	}
}

// holds checks what each disk has, in the order of the ports: talos, data or nothing.
func (l *lab) holds(want ...string) {
	l.Helper()
	var have []string
	for _, d := range l.server.Disks {
		switch start := l.read(d.Device, 0, len(l.image)); {
		case bytes.Equal(start, l.image):
			have = append(have, "talos")
		case bytes.Equal(start, make([]byte, len(start))):
			have = append(have, "nothing")
		default:
			have = append(have, "data")
		}
	}
	if !slices.Equal(have, want) {
		l.Errorf("the disks have %v, want %v; tags %v", have, want, l.tags)
	}
}

// format puts an ext4 on a disk.
func (l *lab) format(disk string) { l.put(disk, 1080, []byte{0x53, 0xef}) }

// consent follows the advice of a run that has found data.
func (l *lab) consent(err error, says string) {
	l.Helper()
	named := regexp.MustCompile(`--erase-disk (\S+)$`).FindStringSubmatch(fmt.Sprint(err))
	if named == nil || !strings.Contains(err.Error(), says) {
		l.Fatalf("%v, want %q and how to consent", err, says)
	}
	l.layer.Wish.Erase = strings.Split(named[1], ",")
}

var firstPort = estate.MetalDisk{Position: 1}

// Under each reading of the rescue system, a script runs as root and gets exactly its input.
func TestRootUnderEachReading(t *testing.T) {
	t.Parallel()
	for name, begin := range map[string]func(*lab){
		"sudo asks":          func(*lab) {},
		"sudo is free":       func(l *lab) { l.freeSudo = true },
		"keys are ignored":   func(l *lab) { l.keysIgnored = true },
		"a password is late": func(l *lab) { l.keysIgnored, l.latePassword = true, true },
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			begin(l)
			login, err := l.Rescue(t.Context(), "", nil)
			if err != nil {
				t.Fatal(err)
			}
			s, err := rescue.Open(t.Context(), rescue.Target{Address: l.server.PublicIPs[0], Login: login, LookupEnv: l.layer.LookupEnv,
				Signers: func() ([]ssh.Signer, error) {
					return []ssh.Signer{l.key}, nil
				}, Ask: func(ctx context.Context) (blueprint.RescueLogin, error) { return l.RescueLogin(ctx, "") }})
			if err != nil || s.SudoAsks == l.freeSudo || s.ByPassword != l.keysIgnored {
				t.Fatalf("%v, %v", s, err)
			}
			const data = "it's\ndata"
			if out, err := s.Root(t.Context(), "dd of=/dev/sda status=none; head -c 10 /dev/sda", strings.NewReader(data)); err != nil ||
				string(out) != data+"\x00" {
				t.Errorf("%q, %v", out, err)
			}
			_, err = s.Root(t.Context(), "cat >&2; exit 3", strings.NewReader("it said "+password))
			if text := fmt.Sprintf("%v %+v", err, login); !strings.Contains(text, "exit status 3: it said") || strings.Contains(text, password) {
				t.Error(text)
			}
		})
	}
}

// The names of equal disks swap at each boot. Talos goes to the first port, and stays on its disk.
func TestADiskIsKnownByItsSerialNumber(t *testing.T) {
	t.Parallel()
	for _, rule := range []estate.MetalDisk{first, firstPort} {
		l := twins(t)
		l.format("sdb")
		l.must(rule)
		l.layer.Wish.Again = true
		l.must(rule)
		l.holds("talos", "data")
		l.server.Disks[0], l.server.Disks[1] = l.server.Disks[1], l.server.Disks[0] // their cables are swapped
		l.must(rule)
		l.holds("data", "talos")
		if note := blueprint.DiskNoteIn(l.tags); !note.Serves(rule) || note.Position != 2 {
			t.Errorf("%+v", note)
		}
	}
}

// An older tag has the name that the disk had in one boot, which may now be that of the user's disk.
func TestReinstallWithAnOlderTag(t *testing.T) {
	t.Parallel()
	for _, swapped := range []bool{false, true} {
		l := twins(t)
		l.format("sda")
		l.talosOn("sdb")
		l.tags = []string{"bastide:disk=/dev/sda"}
		l.layer.Wish.Again = true
		l.server.Swapped = swapped
		l.must(first)
		l.holds("data", "talos")
	}
}

// Data goes only with consent for its disk, which --reinstall is not.
func TestForeignDataNeedsConsent(t *testing.T) {
	t.Parallel()
	l := twins(t)
	l.install()
	for _, again := range []bool{false, true} {
		l.layer.Wish = rescue.Wish{Again: again}
		err := l.apply(firstPort)
		l.consent(err, "has the partitions uefi vfat of 537 MB, swap swap of 4 GB, boot linux_raid_member of 537 MB with ext4")
		l.holds("data", "data")
	}
	l.must(firstPort)
	l.holds("talos", "nothing") // both halves of the RAID

	l.format("sdb")
	l.layer.Wish = rescue.Wish{Again: true, Position: 2} // the advice for a server that stays silent
	l.consent(l.apply(firstPort), "--reinstall edge-1 --disk-position 2 --erase-disk")
	l.holds("talos", "data")
	l.must(firstPort)
	l.holds("nothing", "talos")
	l.layer.Wish = rescue.Wish{Again: true}
	l.must(firstPort)
	l.holds("nothing", "talos")
}

// killed runs a story once for each of its moments, is killed there, and lets the next run finish.
func killed(t *testing.T, begin func(*testing.T) *lab, check func(*lab)) {
	whole := begin(t)
	whole.must(firstPort)
	check(whole)
	for at := range tier.Sample(11, make([]bool, whole.moments)) {
		t.Run(fmt.Sprint(at), func(t *testing.T) {
			l := begin(t)
			l.killAt = at + 1
			if err := l.apply(firstPort); err != nil && outcome.CodeOf(err) != outcome.Interrupted {
				t.Fatal(err)
			}
			l.killAt = 0
			l.must(firstPort)
			check(l)
		})
	}
}

// A blank server that gets no rescue system has Ubuntu installed, once. Nothing of that stays.
func TestRescueNeedsAnInstallation(t *testing.T) {
	t.Parallel()
	for _, reading := range []string{"refused", "shut"} {
		t.Run(reading, func(t *testing.T) {
			killed(t, func(t *testing.T) *lab {
				l := twins(t)
				l.tags = []string{blueprint.TagBlank}
				l.uninstalled = reading
				l.lacks = []string{"mdadm"}
				l.layer.Limits.Keys = time.Millisecond
				return l
			}, func(l *lab) {
				l.all.PowerOff("a") // a RAID that still runs writes now
				l.holds("talos", "nothing")
				for _, d := range l.server.Disks {
					for _, at := range []int64{4609<<20 + 4096, 5121<<20 + 4096, d.SizeBytes - 512} { // two superblocks, and the second table
						if left := l.read(d.Device, at, 8); !bytes.Equal(left, make([]byte, 8)) {
							l.Errorf("%s has %q at %d", d.Device, left, at)
						}
					}
				}
				if l.installs != 1 || slices.Contains(l.tags, blueprint.TagBlank) || !l.booted {
					l.Errorf("%d installations, tags %v, booted %v", l.installs, l.tags, l.booted)
				}
			})
		})
	}
}

// A move to the other disk that is killed leaves one Talos in the end, and needs no consent.
func TestAMoveIsKilled(t *testing.T) {
	t.Parallel()
	killed(t, func(t *testing.T) *lab {
		l := twins(t)
		l.talosOn("sda")
		l.tags, l.layer.Wish = []string{"bastide:disk=/dev/sda"}, rescue.Wish{Again: true, Position: 2}
		return l
	}, func(l *lab) { l.holds("nothing", "talos") })
}

// Nothing is installed on a server that may hold data. The advice leads to a written disk.
func TestNoInstallationOverData(t *testing.T) {
	t.Parallel()
	l := twins(t)
	l.format("sda")
	l.tags = []string{blueprint.TagBlank}
	l.consent(l.apply(firstPort), "has ext4 of 1000 GB")
	l.uninstalled, l.layer.Wish = "refused", rescue.Wish{Again: true}
	err := l.apply(firstPort)
	if !errors.Is(err, blueprint.ErrNoRescue) || !strings.Contains(err.Error(), "install Ubuntu in the Scaleway console") || l.installs > 0 {
		t.Fatalf("%v, %d installations", err, l.installs)
	}
	l.holds("data", "nothing")
	l.install()
	l.consent(l.apply(firstPort), "linux_raid_member")
	l.must(firstPort)
	l.holds("talos", "nothing")
}
