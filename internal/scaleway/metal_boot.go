package scaleway

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

const (
	rescue = baremetal.ServerBootTypeRescue
	normal = baremetal.ServerBootTypeNormal
)

// metalDisk is the disk that a server's tags name. There is none before it was written and compared.
func (r *reader) metalDisk(s *baremetal.Server) {
	_, node, ours := strings.Cut(stepOf(s.Tags), "/")
	note := diskNote(s)
	if !r.marked(s.Tags) || !ours || !note.Written() {
		return
	}
	it := Item{Kind: blueprint.KindMetalDisk, Step: blueprint.ID(blueprint.KindMetalDisk, node), Name: s.Name, CloudID: s.ID, Zone: string(s.Zone),
		Status: "Talos is on " + note.Disk(), Settled: s.BootType != rescue, Created: orZero(s.CreatedAt), on: s.ID,
		Spec: blueprint.MetalDisk{Server: r.refs.step(s.ID), Rule: estate.MetalDisk{Path: note.Path}, Note: note}}
	if !it.Settled {
		it.Status = "not booted: the server is in its rescue system"
	}
	r.inv.Items = append(r.inv.Items, it) // not add: the ID is the server's
}

// Disk is what bastide knows of a server's disks without a look at them.
func (c *Cloud) Disk(ctx context.Context, id string) (blueprint.DiskNote, error) {
	s, err := c.resources().ReadMetal(id)(ctx)
	if err != nil {
		return blueprint.DiskNote{}, err
	}
	return diskNote(s), nil
}

// diskNote reads a server's tags. A server is not blank, whatever they say, if a person has installed a system.
func diskNote(s *baremetal.Server) blueprint.DiskNote {
	note := blueprint.DiskNoteIn(s.Tags)
	note.Blank = note.Blank && !note.Written() && (s.Install == nil || s.Install.Hostname == temporaryHostname)
	note.Installed = note.Blank && s.Install != nil
	return note
}

// NoteDisk changes these tags. The server has others too.
func (c *Cloud) NoteDisk(ctx context.Context, id string, note blueprint.DiskNote) error {
	return c.retagMetal(ctx, id, note.Into)
}

func (c *Cloud) retagMetal(ctx context.Context, id string, change func(tags []string) []string) error {
	return c.Steady(ctx, resources.ForServer, func(ctx context.Context) error {
		s, err := c.resources().ReadMetal(id)(ctx)
		if err != nil {
			return err
		}
		tags := change(s.Tags)
		return errOf(c.metal.UpdateServer(&baremetal.UpdateServerRequest{Zone: c.Zone, ServerID: id, Tags: &tags}, scw.WithContext(ctx)))
	})
}

// keyIDs are the IDs that these public SSH keys have in the project.
func (c *Cloud) keyIDs(ctx context.Context, public []string) ([]string, error) {
	all, err := c.resources().ListKeys(ctx)
	if api.Forbidden(err) {
		return nil, outcome.Fail("the rescue system would let nobody in",
			"the API key may not read the project's SSH keys, so bastide cannot name yours",
			"give the key's IAM application SSHKeysReadOnly, then run the command again").Because(err)
	}
	if err != nil {
		return nil, err
	}
	var keys []string
	for _, k := range all {
		if !k.Disabled && slices.ContainsFunc(public, func(p string) bool { return resources.SameKey(p, k.PublicKey) }) {
			keys = append(keys, k.ID)
		}
	}
	if len(keys) == 0 {
		return nil, outcome.Fail("the rescue system would let nobody in", "the project has none of your SSH keys",
			"add your key to admin.sshKeys, then run the command again")
	}
	return keys, nil
}

// Rescue boots a server into a new rescue system, which lets these public SSH keys in. It first stops one that
// runs, which could be taken for the new one. The error is blueprint.ErrNoRescue if Scaleway does not do it.
func (c *Cloud) Rescue(ctx context.Context, id string, public []string) (blueprint.RescueLogin, error) {
	keys, err := c.keyIDs(ctx, public)
	if err != nil {
		return blueprint.RescueLogin{}, err
	}
	s, err := c.afterInstallation(ctx, id)
	if err == nil && s.BootType == rescue {
		_, err = c.stopMetal(ctx, s)
	}
	if err == nil {
		s, err = c.boots(ctx, s, rescue, keys)
	}
	if told := (*outcome.Error)(nil); errors.Is(err, errNotDone) && errors.As(err, &told) {
		err = told.Because(errors.Join(told.Err, blueprint.ErrNoRescue))
	}
	if err != nil {
		return blueprint.RescueLogin{}, err
	}
	return loginOf(s), nil
}

func (c *Cloud) stopMetal(ctx context.Context, s *baremetal.Server) (*baremetal.Server, error) {
	return c.bringMetal(ctx, s, "stop", func(s *baremetal.Server) bool {
		return s.Status == baremetal.ServerStatusStopped
	},
		func(ctx context.Context, s *baremetal.Server) error {
			return errOf(c.metal.StopServer(&baremetal.StopServerRequest{Zone: c.Zone, ServerID: s.ID}, scw.WithContext(ctx)))
		})
}

// RescueLogin reads the login again: Scaleway may tell the password only when the system runs.
func (c *Cloud) RescueLogin(ctx context.Context, id string) (blueprint.RescueLogin, error) {
	s, err := c.resources().ReadMetal(id)(ctx)
	if err != nil {
		return blueprint.RescueLogin{}, err
	}
	return loginOf(s), nil
}

func loginOf(s *baremetal.Server) blueprint.RescueLogin {
	told := cmp.Or(s.RescueServer, &baremetal.ServerRescueServer{})
	// the user of Scaleway's manual
	return blueprint.RescueLogin{User: cmp.Or(told.User, "rescue"), Password: told.Password}
}

// Boot boots a server from its disk, unless it does.
func (c *Cloud) Boot(ctx context.Context, id string) error {
	s, err := c.resources().ReadMetal(id)(ctx)
	if err != nil || s.BootType == normal && s.Status == baremetal.ServerStatusReady {
		return err
	}
	return errOf(c.boots(ctx, s, normal, nil))
}

func (c *Cloud) boots(ctx context.Context, s *baremetal.Server, how baremetal.ServerBootType, keys []string) (*baremetal.Server, error) {
	to := map[baremetal.ServerBootType]string{rescue: "boot its rescue system", normal: "boot its disk"}[how]
	return c.bringMetal(ctx, s, to, func(s *baremetal.Server) bool {
		return s.Status == baremetal.ServerStatusReady && s.BootType == how
	}, func(ctx context.Context, s *baremetal.Server) error {
		if s.Status == baremetal.ServerStatusStopped {
			return errOf(c.metal.StartServer(&baremetal.StartServerRequest{Zone: c.Zone, ServerID: s.ID, BootType: how, SSHKeyIDs: keys}, scw.WithContext(ctx)))
		}
		return errOf(c.metal.RebootServer(&baremetal.RebootServerRequest{Zone: c.Zone, ServerID: s.ID, BootType: how, SSHKeyIDs: keys}, scw.WithContext(ctx)))
	})
}

// mostActions is how often Scaleway may take one action. Each reboot that arrives begins the boot again.
const mostActions = 2

// errNotDone is an action that Scaleway refuses or ignores.
var errNotDone = errors.New("the action is not carried out")

// bringMetal sends an action to a server at rest, and once more if that shows no effect: an answer may
// have been lost.
func (c *Cloud) bringMetal(ctx context.Context, s *baremetal.Server, to string, done func(*baremetal.Server) bool,
	act func(context.Context, *baremetal.Server) error,
) (*baremetal.Server, error) {
	var again resources.Pacing
	var sent int
	var moved time.Time // when the server was last asked, or not at rest
	wait := api.Wait{What: "the server " + s.Name, To: to, Limit: resources.ForServer}
	notDone := func(why string, err error) error {
		return outcome.Fail(wait.What+" did not "+to, why, "look at it in the Scaleway console; then run the command again").
			Because(errors.Join(errNotDone, err))
	}
	return api.Until(ctx, c.Caller, wait,
		func(ctx context.Context) (*baremetal.Server, error) {
			still := time.Since(moved)
			s, err := c.resources().ReadMetal(s.ID)(ctx)
			switch {
			case err != nil || done(s):
				return s, err
			case s.Status != baremetal.ServerStatusReady && s.Status != baremetal.ServerStatusStopped:
				moved = time.Now()
				return s, nil
			case sent == mostActions && still > 24*c.Pace.Settle:
				return s, notDone("Scaleway was asked twice, without any effect", nil)
			case sent == mostActions || !again.Due(c.Pace.Settle):
				return s, nil
			}
			switch err := act(ctx, s); {
			case err == nil || api.Uncertain(err) && api.StatusOf(err) == 0: // taken, or its answer is lost
				sent = sent + 1
				moved = time.Now()
			case api.Passing(err):
			case declined(err):
				return s, notDone("Scaleway refuses: "+strings.TrimPrefix(err.Error(), "scaleway-sdk-go: "), err)
			default:
				return s, err
			}
			return s, nil
		},
		func(s *baremetal.Server) api.Verdict {
			v := resources.Verdict(s.Status)
			v.Done = done(s)
			return v
		})
}

// declined says that Scaleway refuses a call because of the server or the request, and not because of the caller.
func declined(err error) bool {
	var invalid *scw.InvalidArgumentsError
	var unmet *scw.PreconditionFailedError
	return errors.As(err, &invalid) || errors.As(err, &unmet) ||
		slices.Contains([]int{http.StatusBadRequest, http.StatusConflict, http.StatusPreconditionFailed,
			http.StatusUnprocessableEntity}, api.StatusOf(err))
}
