package probe

import (
	"context"
	"regexp"
	"slices"

	"bastide/internal/image/rescue"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/talos"
	"bastide/internal/talos/reach"
)

// writeMetalDisk orders the server, joins it to the private network, and writes Talos to its disk as up does. delivered
// says that all steps before the writing have succeeded.
func (l *lab) writeMetalDisk(ctx context.Context) (delivered bool, err error) {
	b := l.private
	if _, err := b.ensure(ctx, b.nodeStep(blueprint.KindMetalServer, Metal)); err != nil {
		return false, err
	}
	_, _ = b.ensure(ctx, b.nodeStep(blueprint.KindPrivateNIC, Metal)) // only metalMAC needs it
	disk := b.nodeStep(blueprint.KindMetalDisk, Metal)
	if err := b.ensureDependencies(ctx, disk); err != nil {
		return false, err
	}
	_, err = b.ensure(ctx, disk)
	return true, err
}

// bootMetal prepares the server of Elastic Metal, and waits until Talos answers there. All its experiments share one
// result.
func (l *lab) bootMetal(ctx context.Context) (*machine, error) {
	b, m := l.private, l.machines[Metal]
	return m, l.once("boot metal", func() (err error) {
		if _, err := l.writeMetalDisk(ctx); err != nil {
			return err
		}
		server, _ := l.Get(b.nodeStep(blueprint.KindMetalServer, Metal).ID)
		m.Unconfigured = reach.Unconfigured{
			Dial: b.Dialer(ctx, b.survey(b.graph, l)), Address: blueprint.AddressIn(server.Spec),
		}
		m.Hardware, err = l.readHardware(ctx, m, l.Limits.Metal)
		return err
	})
}

// metalRescue calls the belief wrong only if the rescue system itself answered with a failure. A download
// or a network between may fail for other reasons.
func metalRescue(ctx context.Context, l *lab) (answer, error) {
	delivered, err := l.writeMetalDisk(ctx)
	switch {
	case err == nil:
		return holds("bastide wrote Talos to a disk of a new %s, and read it back",
			l.private.nodeStep(blueprint.KindMetalServer, Metal).Spec.(blueprint.MetalServer).Type)
	case delivered && rescue.SystemFailed(err):
		return wrong("%s", reason(err))
	}
	return answer{}, err
}

func metalBoot(ctx context.Context, l *lab) (answer, error) {
	if _, err := l.bootMetal(ctx); err != nil {
		return l.judgeSilence(ctx, Metal, err)
	}
	return holds("Talos answered")
}

func metalUUID(ctx context.Context, l *lab) (answer, error) {
	m, err := l.bootMetal(ctx)
	if err != nil {
		return answer{}, err
	}
	if talos.WeakUUID(m.UUID) {
		return wrong("the UUID is empty, or one character fills more than half of it")
	}
	return holds("Talos would accept the UUID as a key")
}

// iommuFault matches what the kernel logs if the IOMMU blocks a device.
var iommuFault = regexp.MustCompile(`DMAR: \[DMA (Read|Write).*|AMD-Vi: Event logged \[IO_PAGE_FAULT.*`)

func metalIOMMU(ctx context.Context, l *lab) (answer, error) {
	m, err := l.bootMetal(ctx)
	if err == nil {
		err = api.Sleep(ctx, l.Limits.Late)
	}
	if err != nil {
		return answer{}, err
	}
	log, err := m.KernelLog(ctx)
	if err != nil {
		return answer{}, err
	}
	if fault := iommuFault.FindString(log); fault != "" {
		return wrong("the kernel logged %s", fault)
	}
	if slices.Contains(l.private.estate.Talos.For(l.private.node(Metal)).KernelArgs, "iommu=pt") {
		return holds("the kernel logged no such fault with iommu=pt; that says nothing of types that boot without it")
	}
	return holds("the kernel logged no such fault on this server; another one of the type may have another chassis")
}

func metalMAC(ctx context.Context, l *lab) (answer, error) {
	m, err := l.bootMetal(ctx)
	if err != nil {
		return answer{}, err
	}
	nic, err := l.private.ensure(ctx, l.private.nodeStep(blueprint.KindPrivateNIC, Metal))
	if err != nil {
		return answer{}, err
	}
	if joined, _ := nic.Spec.(blueprint.PrivateNIC); !slices.Contains(m.MACs, joined.MAC) {
		return wrong("none of the server's %d interfaces has the MAC address that IPAM shows", len(m.MACs))
	}
	return holds("an interface of the server has the MAC address that IPAM shows")
}
