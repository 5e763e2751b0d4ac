package preflight

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/door"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
)

// checkSecrets looks for the secrets that up needs on this machine.
func checkSecrets(_ context.Context, in Input) (out List) {
	for _, look := range []func() error{in.Bundle, in.Replica} {
		if look != nil && !in.Plan.Empty() {
			out = append(out, From(look())...)
		}
	}
	return out.local()
}

// checkSSHKey looks for a private key that the bastion and rescue systems will accept: one of the file, or any other
// of the project. A public estate needs one only for Elastic Metal.
func checkSSHKey(_ context.Context, in Input) List {
	needed := len(created[blueprint.MetalServer](in.Plan)) > 0 || (!in.Estate.Public() && in.buys())
	if in.SSHKeys == nil || !needed {
		return nil
	}
	have, skipped, err := in.SSHKeys()
	if err != nil {
		return From(err).local()
	}
	registered, known := in.Inventory.RegisteredKeys()
	if slices.ContainsFunc(slices.Concat(in.Estate.Admin.PublicKeys, registered), func(key string) bool {
		return slices.Contains(have, key)
	}) {
		return nil
	}
	why := "the private keys that bastide found belong to no key of admin.sshKeys or of the project"
	if !known {
		why = "the private keys that bastide found belong to no key of admin.sshKeys, " +
			"and it may not read those of the project"
	}
	return refuse("none of your SSH keys fits", strings.Join(append([]string{why}, skipped...), "; "),
		"add your public key to admin.sshKeys, or set "+door.IdentityVariable+
			" to the private half of a key there, or add that with ssh-add",
	).blocksIf(known).local()
}

// The admin's certificate is valid from ten minutes ago, and those of nodes from the moment in which they are made.
const (
	clockMatters = time.Minute
	clockBreaks  = 10 * time.Minute
)

func checkClock(_ context.Context, in Input) List { return Clock(in.Ahead).blocksIf(in.buys()) }

// Clock says what is wrong with a clock that is so far ahead of Scaleway's.
func Clock(ahead time.Duration) List {
	off := ahead.Abs()
	side := "ahead of"
	if off < clockMatters {
		return nil
	}
	if ahead < 0 {
		side = "behind"
	}
	text := strings.TrimSuffix(off.Round(time.Minute).String(), "0s")
	return refuse(fmt.Sprintf("this machine's clock is %s %s Scaleway's", text, side),
		"certificates then look expired or not yet valid, so nodes that work may look broken",
		advice.Sayf("correct the clock, for example with `%s`", advice.Command{"timedatectl", "set-ntp", "true"}),
	).blocksIf(off >= clockBreaks).local().causedBy(problem.ClockWrong)
}
