package dataloss

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

// rescue deletes the data of etcd, and runs the restore that the manual gives for that.
func (p *Player) rescue(ctx context.Context, step script.Step) error {
	now := p.ledger.Last()
	if p.LoseEtcd == nil || !now.Serving || len(now.Points) == 0 || p.ledger.Restoring() {
		return errImpossible
	}

	p.LoseEtcd()
	why := ledger.Restore{Rescue: true, Typo: step.HasTypo()}
	p.lastRestore = []string{"restore", p.Env}
	_, err := p.command(ctx, p.lastRestore, step.Fault(), why)
	return err
}

// withTypo runs a command while no manifest of its checkout can be parsed.
func (p *Player) withTypo(ctx context.Context, args []string, fault script.Fault) (_ output, err error) {
	manifests, err := filepath.Glob(filepath.Join(p.checkouts.of(args).dir, "*.yaml"))
	intact := map[string][]byte{}
	for _, file := range manifests {
		if filepath.Base(file) == fileName || filepath.Base(file) == baseName {
			continue
		}

		text, unread := os.ReadFile(file)
		intact[file] = text
		err = errors.Join(err, unread, os.WriteFile(file, []byte(`kind: "StatefulSet`), 0o600))
	}
	if err != nil {
		return output{}, err
	}

	o, err := p.disturbed(ctx, args, fault)
	for file, text := range intact {
		err = errors.Join(err, os.WriteFile(file, text, 0o600))
	}
	return o, err
}
