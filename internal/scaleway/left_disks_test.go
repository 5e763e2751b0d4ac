package scaleway_test

import (
	"context"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	scwapi "bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
)

const (
	theNode      = "staging-cp-1"
	theServer    = "server/" + theNode
	systemVolume = "volume/" + theNode
	secondVolume = systemVolume + "-ephemeral"
)

// encryptedEstate has one node with two encrypted volumes. It is public, which takes the fewest calls.
func encryptedEstate() *estate.Estate {
	e := publicEstate(0)
	e.ControlPlane.Count = 1
	e.Pools = nil
	e.Talos.DiskEncryption = new(true)
	return e
}

// locked is a world whose node has encrypted its disks. It plays the rescue system.
type locked struct {
	*world
	key     string   // the ID that opens the disks; empty if nothing is encrypted
	written []string // IDs, in their order
}

func newLocked(t testing.TB) *locked {
	w := &locked{world: newWorld(t, encryptedEstate())}
	w.mustUp()
	w.key = w.find(theServer).CloudID
	return w
}

func (w *locked) cloud(decorators ...scwapi.Decorator) *scaleway.Cloud {
	c := w.world.cloud(decorators...)
	c.WriteKey = func(_ context.Context, at netip.Addr, _ ssh.Signer, id string) (bool, error) {
		s := must(instance.NewAPI(w.console()).GetServer(&instance.GetServerRequest{ServerID: w.find(theServer + "_rescue").CloudID}))(w).Server
		if s.BootType != instance.BootTypeRescue || len(s.Volumes) != 2 || s.PublicIP.Address.String() != at.String() {
			w.Errorf("%s is not a rescue system with both disks: %+v", at, s)
		}
		if w.key != "" && id != w.key {
			return true, blueprint.ErrWrongKey
		}
		if w.key != "" {
			w.written = append(w.written, id)
		}
		return w.key != "", nil
	}
	return c
}

func (w *locked) mustUp() {
	w.Helper()
	w.did(w.up(w.Context(), w.cloud()))
}

func (w *world) loseServer() {
	w.Helper()
	w.did(instance.NewAPI(w.console()).DeleteServer(&instance.DeleteServerRequest{ServerID: w.stop(w.console(), w.find(theServer).CloudID)}))
	for w.find(systemVolume).Status != "available" || w.find(secondVolume).Status != "available" {
		w.settled()
	}
}

func (w *world) volumeTags(id string) []string {
	w.Helper()
	return must(block.NewAPI(w.console()).GetVolume(&block.GetVolumeRequest{VolumeID: id}))(w).Tags
}

func (w *world) wantKey(id string, onDisk bool) {
	w.Helper()
	for _, step := range []string{systemVolume, secondVolume} {
		tags := w.volumeTags(w.find(step).CloudID)
		keys := slices.DeleteFunc(slices.Clone(tags), func(tag string) bool { return !strings.HasPrefix(tag, blueprint.TagKeyServer) })
		if !slices.Equal(keys, []string{blueprint.TagKeyServer + id}) || slices.Contains(tags, blueprint.TagKeyOnDisk) != (onDisk && step == systemVolume) {
			w.Errorf("%s has the tags %v; want the key of %s, on the disk: %v", step, tags, id, onDisk)
		}
	}
}

// asReleased gives the volumes the tags that the first release wrote.
func (w *world) asReleased() {
	w.Helper()
	for _, step := range []string{systemVolume, secondVolume} {
		must(block.NewAPI(w.console()).UpdateVolume(&block.UpdateVolumeRequest{VolumeID: w.find(step).CloudID,
			Tags: &[]string{"bastide:estate=staging", "bastide:step=" + step, "bastide:encrypted"}}))(w)
	}
}

func TestEncryptedDisksOutliveTwoServers(t *testing.T) {
	t.Parallel()
	w := newLocked(t)
	w.wantKey(w.key, false)
	census := w.census()
	disk := w.find(systemVolume).CloudID
	w.loseServer()
	if _, p, _, _ := w.plan(t.Context(), w.cloud()); len(p.Having(plan.Refuse)) > 0 || !strings.Contains(strings.Join(p.Notes, "\n"), "in clear") {
		t.Fatalf("the plan refuses %v, and notes %q", p.Having(plan.Refuse), p.Notes)
	}
	w.mustUp()
	w.loseServer()
	w.mustUp()
	w.wantConverged()
	w.wantKey(w.key, true)
	if !slices.Equal(w.written, []string{w.key}) || w.find(systemVolume).CloudID != disk || w.census() != census {
		t.Errorf("wrote %v, want %s once; the region has\n%s\nand had\n%s", w.written, w.key, w.census(), census)
	}
	if _, p, _, _ := w.plan(t.Context(), w.cloud()); !strings.Contains(strings.Join(p.Pending, "\n"), "has its key in clear") {
		t.Errorf("the plan does not say where the key is: %q", p.Pending)
	}
}

// A new volume gets the key of the one that is left, whichever that is.
func TestOneOfTwoEncryptedDisksIsLeft(t *testing.T) {
	t.Parallel()
	for _, lost := range []string{systemVolume, secondVolume} {
		w := newLocked(t)
		w.loseServer()
		w.did(block.NewAPI(w.console()).DeleteVolume(&block.DeleteVolumeRequest{VolumeID: w.find(lost).CloudID}))
		w.mustUp()
		w.wantConverged()
		w.wantKey(w.key, true)
	}
}

func TestDisksThatWereNeverEncryptedGetNoKeyInClear(t *testing.T) {
	t.Parallel()
	w := newLocked(t)
	w.key = ""
	w.loseServer()
	w.mustUp()
	w.wantKey(w.find(theServer).CloudID, false)
}

func TestVolumesOfTheReleaseGetTheirKeyTag(t *testing.T) {
	t.Parallel()
	w := newLocked(t)
	w.asReleased()
	if a := w.action(secondVolume); a.Op != plan.Update || a.Disruption != plan.None {
		t.Errorf("%s with %s: %s", a.Op, a.Disruption, a.Reason)
	}
	mark := len(w.region.Requests(0))
	w.mustUp()
	w.wantConverged()
	w.wantKey(w.key, false)
	if _, calls := w.writes(mark); slices.ContainsFunc(calls, func(c string) bool { return !strings.HasPrefix(c, "PATCH /block/") }) {
		t.Errorf("up changed more than volumes: %v", calls)
	}
}

// The advice is followed twice: with a wrong ID, and with the right one.
func TestDisksWhoseOldServerIsNotKnown(t *testing.T) {
	t.Parallel()
	w := newLocked(t)
	w.asReleased()
	w.loseServer()
	census := w.census()
	follow := func(advice, id string) {
		t.Helper()
		command := regexp.MustCompile("`scw block volume update (\\S+) zone=fr-par-1 ([^`]+)`").FindStringSubmatch(advice)
		if command == nil || strings.Contains(advice, "volume delete") || !strings.Contains(advice, "Audit Trail") {
			t.Fatalf("the advice is %q", advice)
		}
		var tags []string
		for _, word := range strings.Fields(strings.ReplaceAll(command[2], "OLD_ID", id)) {
			_, tag, _ := strings.Cut(word, "=")
			tags = append(tags, tag)
		}
		must(block.NewAPI(w.console()).UpdateVolume(&block.UpdateVolumeRequest{VolumeID: command[1], Tags: &tags}))(t)
	}
	a := w.action(secondVolume)
	if a.Op != plan.Refuse {
		t.Fatalf("%s: %s", a.Op, a.Reason)
	}
	follow(a.Remedy.Text, project)
	err := w.up(t.Context(), w.cloud())
	if err == nil || len(w.written) > 0 || w.census() != census {
		t.Fatalf("with a wrong ID, up ends with %v, wrote %v, and leaves\n%s", err, w.written, w.census())
	}
	if !strings.Contains(err.Error(), "bastide node replace ENV "+theNode) || !strings.Contains(err.Error(), "bastide restore ENV --lost "+theNode) {
		t.Errorf("there is no way on without the ID: %v", err)
	}
	follow(err.Error(), strings.ToUpper(w.key))
	w.mustUp()
	w.wantConverged()
	w.wantKey(w.key, true)
}

// killed runs something that dies at each of its changing calls in turn, and then calls check.
func killed(t *testing.T, prepare func() *locked, do func(context.Context, *locked, *scaleway.Cloud) error, check func(*locked)) {
	for _, after := range []bool{false, true} {
		for n := range killPoints(7, after) {
			w := prepare()
			ctx, cancel := context.WithCancel(t.Context())
			kill, dead := killAt(n, after, cancel)
			err := do(ctx, w, w.cloud(kill))
			cancel()
			if !dead.Load() {
				w.did(err)
				break
			}
			w.served.drain()
			check(w)
			if t.Failed() {
				t.Fatalf("killed at %d (after: %v)", n, after)
			}
			w.close()
		}
	}
}

func runUp(ctx context.Context, w *locked, c *scaleway.Cloud) error { return w.up(ctx, c) }

// The first run is killed, and its server is deleted before the next one.
func TestNoDiskBootsWithoutItsKeyTag(t *testing.T) {
	t.Parallel()
	killed(t, func() *locked { return &locked{world: newWorld(t, encryptedEstate())} }, runUp, func(w *locked) {
		inv := must(w.cloud().Inventory(t.Context()))(t)
		if server, _ := inv.Node(theNode); server != "" {
			if w.find(theServer).Status != "stopped" {
				w.wantKey(server, false)
				w.mustUp()
			} else {
				w.did(instance.NewAPI(w.console()).DeleteServer(&instance.DeleteServerRequest{ServerID: server}))
				w.settled()
			}
		}
		w.mustUp()
		w.wantKey(w.find(theServer).CloudID, false)
	})
}

func TestUnlockingKilledAtEveryCall(t *testing.T) {
	t.Parallel()
	var census string
	killed(t, func() *locked {
		w := newLocked(t)
		census = w.census()
		w.loseServer()
		return w
	}, runUp, func(w *locked) {
		w.mustUp()
		w.wantConverged()
		w.wantKey(w.key, true)
		if len(w.written) == 0 || w.census() != census {
			t.Errorf("wrote %v; the region has\n%s\nand had\n%s", w.written, w.census(), census)
		}
	})
}

func setAside(ctx context.Context, _ *locked, c *scaleway.Cloud) error {
	inv, err := c.Inventory(ctx)
	if err != nil {
		return err
	}
	return c.SetAside(ctx, inv, theNode)
}

func TestSetAside(t *testing.T) {
	t.Parallel()
	w := newLocked(t)
	w.asReleased()
	old := []string{w.find(systemVolume).CloudID, w.find(secondVolume).CloudID}
	inv := must(w.cloud().Inventory(t.Context()))(t)
	for range 2 { // the second time, the inventory is outdated
		w.did(w.cloud().SetAside(t.Context(), inv, theNode))
	}
	w.mustUp()
	w.wantConverged()
	w.wantKey(w.find(theServer).CloudID, false)
	if _, p, _, _ := w.plan(t.Context(), w.cloud()); len(p.Pending) != 1 || !strings.Contains(p.Pending[0], "old disks of "+theNode+" were set aside") {
		t.Errorf("the plan says %q", p.Pending)
	}
	found := w.examine()
	for _, id := range old {
		told := regexp.MustCompile(`costs [1-9]\d*\.\d\d euros a month.*scw block volume delete ` + id)
		tags := w.volumeTags(id)
		if !slices.Contains(tags, blueprint.TagKeyServer+w.key) || !slices.ContainsFunc(found["disks-set-aside"], told.MatchString) {
			t.Errorf("%s has the tags %v, and doctor finds %v", id, tags, found)
		}
	}
	if left := w.bill().Left.Month; len(found) != 1 || left == 0 {
		t.Errorf("doctor finds %v, and the old disks cost %s", found, left)
	}
	w.did(w.destroy(t.Context(), w.cloud()))
	w.wantNothingLeft()
}

func TestSetAsideKilledAtEveryCall(t *testing.T) {
	t.Parallel()
	var old []string
	killed(t, func() *locked {
		w := newLocked(t)
		w.asReleased()
		old = []string{w.find(systemVolume).CloudID, w.find(secondVolume).CloudID}
		return w
	}, setAside, func(w *locked) {
		if w.action(systemVolume).Op == plan.Create && w.action(secondVolume).Op != plan.Create {
			t.Error("the system volume went first")
		}
		w.did(setAside(t.Context(), w, w.cloud()))
		for _, step := range []string{systemVolume, secondVolume, theServer} {
			if a := w.action(step); a.Op != plan.Create {
				t.Errorf("%s: %s: %s", step, a.Op, a.Reason)
			}
		}
		for _, id := range old {
			if tags := w.volumeTags(id); !slices.Contains(tags, blueprint.TagKeyServer+w.key) {
				t.Errorf("%s has the tags %v", id, tags)
			}
		}
	})
}

// A run dies while the temporary Instance has the disks, and the next command is not up.
func TestTemporaryInstanceGoesWithItsNode(t *testing.T) {
	t.Parallel()
	for name, next := range map[string]func(w *locked){
		"set aside": func(w *locked) { w.did(setAside(w.Context(), w, w.cloud())) },
		"replace": func(w *locked) {
			inv := must(w.cloud().Inventory(w.Context()))(w)
			w.did(w.cloud().RemoveNode(w.Context(), inv, inv.Whole(theNode)))
		},
		"destroy": func(w *locked) {
			w.did(w.destroy(w.Context(), w.cloud()))
			w.wantNothingLeft()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newLocked(t)
			w.loseServer()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			c := w.cloud()
			c.WriteKey = func(context.Context, netip.Addr, ssh.Signer, string) (bool, error) {
				cancel()
				return false, ctx.Err()
			}
			if err := w.up(ctx, c); err == nil || !strings.Contains(w.strays()[theServer+"_rescue"], "an interrupted run left it") {
				t.Fatalf("up ends with %v, and leaves %v", err, w.strays())
			}
			next(w)
			w.mustUp()
			w.wantConverged()
			w.wantKey(w.find(theServer).CloudID, false)
		})
	}
}
