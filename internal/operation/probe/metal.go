package probe

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/talos"
)

// written orders the server, joins it to the private network, and lets the step of its disk do what it always does.
func (l *lab) written(ctx context.Context) (delivered bool, err error) {
	b := l.private
	if _, err := b.need(ctx, b.of(blueprint.KindMetalServer, Metal)); err != nil {
		return false, err
	}
	_, _ = b.need(ctx, b.of(blueprint.KindPrivateNIC, Metal)) // only metalMAC needs it
	disk := b.of(blueprint.KindMetalDisk, Metal)
	if err := b.before(ctx, disk); err != nil {
		return false, err
	}
	_, err = b.need(ctx, disk)
	return true, err
}

// metal waits until Talos answers on the server, once.
func (l *lab) metal(ctx context.Context) (*machine, error) {
	b, m := l.private, l.machines[Metal]
	return m, l.once("boot metal", func() (err error) {
		if _, err := l.written(ctx); err != nil {
			return err
		}
		server, _ := l.Get(b.of(blueprint.KindMetalServer, Metal).ID)
		m.Unconfigured = talos.Unconfigured{Dial: b.Dialer(ctx, b.survey(b.graph, l)), Address: blueprint.AddressIn(server.Spec)}
		m.Hardware, err = l.read(ctx, m, l.Limits.Metal)
		return err
	})
}

// metalRescue calls the belief wrong only if the rescue system itself answered with a failure. A download
// or a network between may fail for other reasons.
func metalRescue(ctx context.Context, l *lab) (answer, error) {
	delivered, err := l.written(ctx)
	switch {
	case err == nil:
		return holds("bastide wrote Talos to a disk of a new %s, and read it back", l.private.of(blueprint.KindMetalServer, Metal).Spec.(blueprint.MetalServer).Type)
	case delivered && ofRescueSystem.MatchString(reason(err)) && !strings.Contains(reason(err), "could not download"):
		return wrong("%s", reason(err))
	}
	return answer{}, err
}

var ofRescueSystem = regexp.MustCompile(`exit status \d+|the rescue system (has|lacks) `)

func metalBoot(ctx context.Context, l *lab) (answer, error) {
	if _, err := l.metal(ctx); err != nil {
		return l.silence(ctx, Metal, err)
	}
	return holds("Talos answered")
}

func metalUUID(ctx context.Context, l *lab) (answer, error) {
	m, err := l.metal(ctx)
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
	m, err := l.metal(ctx)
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
	return holds("the kernel logged no such fault on this server; another one of the type may have another chassis")
}

func metalMAC(ctx context.Context, l *lab) (answer, error) {
	m, err := l.metal(ctx)
	if err != nil {
		return answer{}, err
	}
	nic, err := l.private.need(ctx, l.private.of(blueprint.KindPrivateNIC, Metal))
	if err != nil {
		return answer{}, err
	}
	if joined, _ := nic.Spec.(blueprint.PrivateNIC); !slices.Contains(m.MACs, joined.MAC) {
		return wrong("none of the server's %d interfaces has the MAC address that IPAM shows", len(m.MACs))
	}
	return holds("an interface of the server has the MAC address that IPAM shows")
}
