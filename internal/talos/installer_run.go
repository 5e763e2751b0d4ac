package talos

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"google.golang.org/grpc/codes"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/config"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
)

// nameDisk adds a disk to a configuration that has none, because the installer would refuse it. Nothing restarts.
func (u *upgrade) nameDisk(ctx context.Context, s *reach.Session) error {
	have, err := u.c.awaitEndOfTry(ctx, s, u.node)
	var text []byte
	if err == nil {
		text, err = config.ForInstaller(have.Active)
	}
	if err == nil && text != nil {
		u.say("naming a disk for the installer in its configuration")
		err = send(ctx, s, text, machine.ApplyConfigurationRequest_NO_REBOOT)
	}
	if err != nil {
		return outcome.Fail(u.node.Name+" was not upgraded: its configuration could not be prepared for the installer", "",
			advice.Sayf("it still runs its old Talos; run `%s` again",
				advice.Bastide("upgrade", advice.Env))).Because(u.c.Reach.Clean(err))
	}
	return nil
}

// installerRun is what a node has said of one run of its installer.
type installerRun struct {
	output string // it comes in pieces that need not be lines
	exit   int32
	ended  bool  // the node has sent the exit code
	broke  error // why the call to the node failed
}

func (u *upgrade) runInstaller(ctx context.Context, s *reach.Session) (run installerRun) {
	ctx, cancel := context.WithTimeout(ctx, u.c.Reach.Limits.Install)
	defer cancel()
	stream, err := machine.NewLifecycleServiceClient(s.Conn).Upgrade(ctx,
		&machine.LifecycleServiceUpgradeRequest{Containerd: inSystem,
			Source: &machine.InstallArtifactsSource{ImageName: u.image}})
	if err == nil {
		err = receive(stream, func(r *machine.LifecycleServiceUpgradeResponse) {
			switch p := r.GetProgress().GetResponse().(type) {
			case *machine.LifecycleServiceInstallProgress_Message:
				if run.output == "" {
					u.say("the installer of Talos is running")
				}
				run.output += p.Message
			case *machine.LifecycleServiceInstallProgress_ExitCode:
				run.exit = p.ExitCode
				run.ended = true
			}
		})
	}
	run.broke = err
	return run
}

// failure is nil if the new system is written.
func (r installerRun) failure() error {
	switch {
	case r.ended && r.exit == 0:
		return nil
	case r.ended:
		return fmt.Errorf("the installer of Talos ended with exit code %d: %s", r.exit, r.complaint())
	case r.broke != nil:
		return r.broke
	}
	return errors.New("the node did not say how its installer ended")
}

// beforeComplaint matches what the installer prints before its error: its log, and until Talos 1.13 its usage.
var beforeComplaint = regexp.MustCompile(`(?s)\A(.*\n)?(\d{4}/\d\d/\d\d \d\d:\d\d:\d\d | +--)[^\n]*\n`)

// complaint is the error that the installer prints last, on one line.
func (r installerRun) complaint() string {
	text := beforeComplaint.ReplaceAllString(r.output, "")
	if strings.TrimSpace(text) == "" {
		text = health.Telling(r.output)
	}
	return strings.Join(strings.Fields(text), " ")
}

// beforeWriting are the errors with which the installer ends before it opens the disk for writing.
var beforeWriting = regexp.MustCompile(`^(error loading machine configuration|machine configuration is invalid|` +
	`error initializing pre-flight checks|pre-flight checks failed|failed to detect bootloader):`)

// wroteNothing says that the disk is certainly as it was, so the installer may run again in this boot.
func (r installerRun) wroteNothing() bool {
	if r.ended {
		return r.exit != 0 && beforeWriting.MatchString(r.complaint())
	}
	return r.broke != nil && r.output == "" && !reach.Ambiguous(r.broke) && !installing(r.broke)
}

// installing says that a node refused a call because its installer runs.
func installing(err error) bool {
	return reach.Code(err) == codes.FailedPrecondition && strings.Contains(err.Error(), "already in progress")
}

// awaitInstaller waits for the installer of an interrupted run, which goes on without its client. It asks for an
// installation without an image or a disk. Talos refuses that in any case, but first of all if an installer runs.
func (u *upgrade) awaitInstaller(ctx context.Context, s *reach.Session) error {
	var last error
	return u.c.Reach.Until(ctx, u.c.Reach.Limits.Install, func(ctx context.Context) (bool, error) {
		call, cancel := context.WithTimeout(ctx, u.c.Reach.Limits.Call)
		defer cancel()
		stream, err := machine.NewLifecycleServiceClient(s.Conn).Install(call, &machine.LifecycleServiceInstallRequest{})
		if err == nil {
			_, err = stream.Recv()
		}
		last = err
		if !installing(err) && !reach.Ambiguous(err) {
			return true, nil
		}
		u.say("waiting for the installer of an earlier run")
		return false, nil
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("%s was not upgraded: the installer of an earlier run has not ended after %s",
			u.node.Name, after), "",
			advice.Sayf("a reboot could interrupt it while it writes; look at the node with `%s`, then run `%s` again",
				u.c.Reach.Talosctl(u.node.Name, "dmesg"), advice.Bastide("upgrade", advice.Env))).Because(u.c.Reach.Clean(last))
	})
}
