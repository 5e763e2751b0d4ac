package probe

import (
	"context"
	"errors"
	"strings"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/scaleway"
	"bastide/internal/talos"
	"bastide/internal/talos/reach"
	"bastide/internal/vault"
)

func publicConfig(ctx context.Context, l *lab) (answer, error) {
	return l.judgeConfiguration(ctx, Instance, "group-rule")
}

func privateConfig(ctx context.Context, l *lab) (answer, error) {
	return l.judgeConfiguration(ctx, Private, "bastion-source")
}

// judgeConfiguration configures the Instance of a set, and reboots it. That ends its maintenance mode, so it waits for
// the last experiment that needs this mode.
func (l *lab) judgeConfiguration(ctx context.Context, set Set, last string) (answer, error) {
	m, err := l.bootInstance(ctx, set)
	if err != nil {
		return answer{}, err
	}
	l.waitFor(ctx, last)
	if _, err := l.readHardware(ctx, m, l.Limits.Shut); err != nil {
		return answer{}, inconclusiveError("the Instance no longer answered after " + last)
	}
	b := l.variantFor(set)
	node, err := b.loneNode(m)
	if err != nil {
		return answer{}, err
	}
	showProgress(ctx, "configuring the node, and waiting for its kubelet")
	if err = node.Configure(ctx, l); err == nil {
		showProgress(ctx, "rebooting the node, and waiting for its kubelet")
		err = node.Reboot(ctx)
	}
	var failure *outcome.Error
	switch {
	case ctx.Err() == nil && errors.As(err, &failure) && failure.Code == outcome.Failed:
		return wrong("%s", reason(err))
	case err != nil:
		return answer{}, err
	}
	return holds("a %s ran its kubelet before and after a reboot%s", b.node(set).Type, b.protections())
}

// loneNode makes a machine the node of a cluster whose secrets are new, and exist only in memory.
func (b *variant) loneNode(m *machine) (*talos.LoneNode, error) {
	bundle, err := vault.Generate(b.estate.Talos.Version, time.Now())
	if err != nil {
		return nil, err
	}
	for _, secret := range bundle.Secrets() {
		b.Redact(secret.Reveal())
	}
	return talos.NewLoneNode(talos.Options{Estate: b.estate, Bundle: bundle, Graph: b.graph, Dial: m.Dial,
		Limits: reach.Limits{Node: b.Limits.Boot, Reboot: b.Limits.Reboot}, DiskKeys: scaleway.DiskKeys{Cloud: b.Cloud},
		Note: func(_, _ string) {}}) // the states of a boot look like errors, and a failure names the last one
}

// protections names the settings of the file that the node had, as the end of a sentence.
func (b *variant) protections() string {
	var on []string
	if b.estate.GuardsFirstBoot() {
		on = append(on, "firstBootFirewall")
	}
	if encrypts(b.estate) {
		on = append(on, "diskEncryption")
	}
	if b.estate.Isolates(b.estate.Nodes()[0]) && b.estate.Talos.Documents() {
		on = append(on, "workloadIsolation")
	}
	if len(on) == 0 {
		return ""
	}
	return ", with " + strings.Join(on, ", ")
}
