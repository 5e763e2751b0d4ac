package node

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/config/validation"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"bastide/internal/sim/hardware"
)

type lifecycleAPI struct {
	machine.UnimplementedLifecycleServiceServer
	node *node
}

// lockInstaller lets one call at a time run an installer. Talos checks that before it reads the request.
func (n *node) lockInstaller() (unlock func(), err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.upgrading {
		return nil, status.Error(codes.FailedPrecondition, "another installation/upgrade is already in progress")
	}
	n.upgrading = true
	return func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.upgrading = false
	}, nil
}

// Install refuses: the disk image is an installed system.
func (a *lifecycleAPI) Install(
	*machine.LifecycleServiceInstallRequest, grpc.ServerStreamingServer[machine.LifecycleServiceInstallResponse],
) error {
	unlock, err := a.node.lockInstaller()
	if err != nil {
		return err
	}
	defer unlock()
	return status.Error(codes.AlreadyExists, "machine is already installed")
}

// Upgrade writes the other boot entry; it neither drains nor reboots. The installer goes on when its
// client is gone.
func (a *lifecycleAPI) Upgrade(
	in *machine.LifecycleServiceUpgradeRequest, s grpc.ServerStreamingServer[machine.LifecycleServiceUpgradeResponse],
) error {
	n := a.node
	unlock, err := n.lockInstaller()
	if err != nil {
		return err
	}
	defer unlock()
	image := in.GetSource().GetImageName()
	if image == "" {
		return status.Error(codes.InvalidArgument, "installer image name is required")
	}
	n.mu.Lock()
	pulled := slices.Contains(n.images, image)
	n.mu.Unlock()
	if !pulled {
		return status.Errorf(codes.Internal, "upgrade failed: installer image %q not found in containerd store", image)
	}
	send := func(p *machine.LifecycleServiceInstallProgress) error {
		return s.Send(&machine.LifecycleServiceUpgradeResponse{Progress: p})
	}
	write := func(text string) {
		for line := range strings.Lines(text + "\n") {
			_ = send(&machine.LifecycleServiceInstallProgress{
				Response: &machine.LifecycleServiceInstallProgress_Message{Message: line},
			})
		}
	}
	write(time.Now().UTC().Format("2006/01/02 15:04:05") + " running Talos installer " + imageTag(image))
	if err = n.spend(n.ctx, imagePullTime); err != nil {
		return status.FromContextError(err).Err()
	}
	for n.live().StuckInstaller {
		if err := n.pause(n.ctx, time.Second); err != nil {
			return status.FromContextError(err).Err()
		}
	}
	code := int32(0)
	if err := n.writeBootEntry(image); err != nil {
		code = 1
		write(err.Error())
	}
	return send(&machine.LifecycleServiceInstallProgress{
		Response: &machine.LifecycleServiceInstallProgress_ExitCode{ExitCode: code},
	})
}

// metalMode is how the installer validates on the platform metal, even if Talos is installed.
type metalMode struct{ cloudMode }

func (metalMode) String() string        { return "metal" }
func (metalMode) RequiresInstall() bool { return true }

// validateForInstaller checks the node's configuration as the installer of a version does before it writes anything.
func (n *node) validateForInstaller(version string) error {
	cfg := n.config()
	if cfg == nil {
		return nil
	}
	if err := knows(version, cfg); err != nil {
		return fmt.Errorf("error loading machine configuration: %w", err)
	}
	var mode validation.RuntimeMode = cloudMode{}
	if n.disks.system().running.platform() == "metal" {
		mode = metalMode{}
	}
	if _, err := validate(version, cfg, mode); err != nil {
		return fmt.Errorf("machine configuration is invalid: %w", err)
	}
	return nil
}

var factoryImage = regexp.MustCompile(`^factory\.talos\.dev/(?:(\w+)-)?installer/([0-9a-f]{64}):`)

// systemOfImage is the system that an installer image writes. known is false if the Image Factory lacks its schematic.
func (n *node) systemOfImage(image string) (next *installed, known bool) {
	now := n.disks.system().running
	next = &installed{Version: imageTag(image), Platform: now.Platform, Arch: now.Arch}
	m := factoryImage.FindStringSubmatch(image)
	if m == nil {
		return next, true
	}
	var has hardware.TalosImage
	switch find := n.farm.opt.Schematic; {
	case m[2] == now.Schematic:
		has = hardware.TalosImage{Extensions: now.Extensions, KernelArgs: now.KernelArgs, Text: now.Text}
		known = true
	case find != nil:
		has, known = find(m[2])
	default:
		known = true
	}
	next.Platform = m[1]
	next.Schematic = m[2]
	next.Extensions = has.Extensions
	next.KernelArgs = has.KernelArgs
	next.Text = has.Text
	return next, known
}

// writeBootEntry makes an installer image the next boot.
func (n *node) writeBootEntry(image string) error {
	next, _ := n.systemOfImage(image)
	if !strings.HasPrefix(next.Version, "v1.") {
		return fmt.Errorf("image %q has no Talos version as its tag", image)
	}
	if err := n.validateForInstaller(next.Version); err != nil {
		return err
	}
	if failure := n.live().InstallerSays; failure != "" {
		return errors.New(failure)
	}
	return n.disks.system().addEntry(next)
}
