package door

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	"golang.org/x/crypto/ssh"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Issued is what a person's credentials say about the bastion. An admin's run of up wrote it, so it can be out of date.
type Issued struct {
	HostKey string        // as in authorized_keys; if it is empty, Config.KnownHosts decides
	Renew   advice.Advice // how to get newer credentials

	ShutAtRest  bool // the bastion is open only while an admin's command runs
	OnlyCallers bool // even then, it admits only that admin's address
}

// shutPatience is how long a person who cannot open a shut bastion waits for it to accept a connection. TCP sends three
// requests in that time.
const shutPatience = 4 * time.Second

// mayBeShut reports whether a bastion that does not answer is probably shut, and stays so. i may be nil.
func (i *Issued) mayBeShut() bool { return i != nil && i.ShutAtRest }

// trust returns the types of host keys to ask the bastion for, and a function that checks the key which it presents.
func trust(cfg Config, hosts *hostKeys) (algorithms []string, check func(ssh.PublicKey) error, err error) {
	if cfg.Issued == nil || cfg.Issued.HostKey == "" {
		algorithms, err = hosts.algorithms(cfg.Gateway)
		return algorithms, func(key ssh.PublicKey) error { return hosts.check(cfg.Gateway, key) }, err
	}
	want, _, _, _, err := ssh.ParseAuthorizedKey([]byte(cfg.Issued.HostKey))
	if err != nil {
		return nil, nil,
			outcome.Refuse("your credentials cannot be used", "the bastion's host key in them is damaged", cfg.Issued.Renew)
	}
	return algorithmsOf(want), func(key ssh.PublicKey) error {
		if bytes.Equal(key.Marshal(), want.Marshal()) {
			return nil
		}
		return outcome.Refuse(fmt.Sprintf("the bastion at %s is not the one in your credentials", cfg.Gateway),
			fmt.Sprintf("its host key is %s, and they have %s; the gateway may have been replaced", ssh.FingerprintSHA256(key),
				ssh.FingerprintSHA256(want)),
			cfg.Issued.Renew)
	}, nil
}

// explain is openError for a person who cannot look at the gateway.
func (i *Issued) explain(what string, err error) error {
	if errors.Is(err, ErrNotAccepted) {
		return outcome.Refuse(what, "it accepted none of your SSH keys",
			advice.Sayf("set %s to the private half of your sshKey in people, or add it to the SSH agent; "+
				"if the key is new, ask an admin to run `%s`", IdentityVariable, advice.Up())).Because(err)
	}
	if i.OnlyCallers {
		return outcome.CannotTell(what, "admin.admitCaller is set without admin.cidrs, so it admits only admins' commands",
			"ask an admin to list your address in kubernetes.publicApi.cidrs").Because(err)
	}
	if i.ShutAtRest {
		return outcome.CannotTell(what, "admin.talosApi is onDemand, so it is shut unless an admin's command is running",
			advice.Sayf("ask an admin to list your address in kubernetes.publicApi.cidrs, or to keep `%s` open",
				advice.Bastide("door", advice.Env))).Because(err)
	}
	return outcome.CannotTell(what, "it does not admit your address, or the estate has another gateway by now",
		advice.Sayf("check that your public address is in admin.cidrs; if it is, %s", i.Renew)).Because(err)
}
