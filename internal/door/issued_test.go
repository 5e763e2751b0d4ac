package door

import (
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"bastide/internal/outcome/advice"
)

func TestDoorFromCredentials(t *testing.T) {
	own := newKey(t)
	b := startBastion(t, own)
	first := config(t, b, own)
	open(t, first)
	known, _, err := (&hostKeys{file: first.KnownHosts}).read()
	if err != nil {
		t.Fatal(err)
	}
	issued := func(host ssh.PublicKey, key ssh.Signer) Config {
		cfg := config(t, b, key)
		cfg.Issued = &Issued{HostKey: string(ssh.MarshalAuthorizedKey(host)), Renew: advice.Say("pull")}
		return cfg
	}
	cfg := issued(known[0].key, own)
	open(t, cfg)
	if _, err := os.Stat(cfg.KnownHosts); err == nil {
		t.Error("the credentials have the host key, but the first contact was recorded")
	}

	refused := func(cfg Config, words ...string) {
		t.Helper()
		_, err := Open(t.Context(), cfg)
		for _, want := range words {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	}
	refused(issued(newKey(t).PublicKey(), own), "is not the one in your credentials", "; pull")
	refused(issued(known[0].key, newKey(t)), "accepted none of your SSH keys", "your sshKey in people")
	cfg.Issued = &Issued{HostKey: "damaged", Renew: advice.Say("pull")}
	refused(cfg, "is damaged; pull")
	cfg = issued(known[0].key, own)
	cfg.Patience = 50 * time.Millisecond
	b.stop()
	refused(cfg, "another gateway", "admin.cidrs; if it is, pull")

	// Nobody opens a shut door for a person who waits, so one attempt is enough.
	var attempts atomic.Int64
	cfg.Patience = 10 * time.Second
	cfg.Knock = func() { attempts.Add(1) } // once for a failure, and once more if that was slow
	cfg.Issued.ShutAtRest = true
	refused(cfg, "it is shut unless an admin's command is running")
	if n := attempts.Load(); n > 2 {
		t.Errorf("it knocked %d times at a shut door", n)
	}
	cfg.Issued.OnlyCallers = true
	refused(cfg, "admits only admins' commands", "kubernetes.publicApi.cidrs")
}
