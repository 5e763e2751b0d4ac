package door

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
)

func TestLastBastionIsTheOneThatWasRecorded(t *testing.T) {
	key := newKey(t)
	b := startBastion(t, key)
	cfg := config(t, b, key)
	if last, found := LastBastion(cfg.KnownHosts); found {
		t.Fatalf("got %v before the first contact", last)
	}

	_ = open(t, cfg).Close()
	want := Bastion{GatewayID: cfg.GatewayID, Address: b.addr()}
	if last, found := LastBastion(cfg.KnownHosts); !found || last != want {
		t.Errorf("got %v, want %v", last, want)
	}
}

func TestLastBastionNeedsAnAddressAndAGateway(t *testing.T) {
	key := " " + string(ssh.MarshalAuthorizedKey(newKey(t).PublicKey()))
	older := "[192.0.2.1]:61000,gateway-a" + key
	first := Bastion{GatewayID: "a", Address: netip.MustParseAddrPort("192.0.2.1:61000")}

	for text, want := range map[string]Bastion{
		older + "[192.0.2.2]:22000,gateway-b" + key:          {GatewayID: "b", Address: netip.MustParseAddrPort("192.0.2.2:22000")},
		older + "@revoked [192.0.2.2]:61000,gateway-b" + key: first,
		older + "gateway-b" + key:                            first,
		older + "[192.0.2.2]:61000,other" + key:              first,
		older + "[example.org]:61000,gateway-b" + key:        first,
		older + "damaged\n":                                  {},
	} {
		file := filepath.Join(t.TempDir(), "known_hosts")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		if got, found := LastBastion(file); got != want || found != want.Address.IsValid() {
			t.Errorf("got %v and %t, want %v in\n%s", got, found, want, text)
		}
	}
}

// A rebuilt gateway takes the line of the one whose address it has. A door to the old one must not take it back.
func TestADoorToTheLastBastionRecordsNoHostKey(t *testing.T) {
	key := newKey(t)
	cfg := config(t, startBastion(t, key), key)
	_ = open(t, cfg).Close()
	rebuilt, _ := LastBastion(cfg.KnownHosts)

	cfg.OnlyKnown = true
	_ = open(t, cfg).Close()

	cfg.GatewayID = "former"
	if d, err := Open(t.Context(), cfg); d != nil || !strings.Contains(fmt.Sprint(err), "is no longer in") {
		t.Errorf("got %v, want a refusal", err)
	}
	if last, _ := LastBastion(cfg.KnownHosts); last != rebuilt {
		t.Errorf("the file names %v, want %v", last, rebuilt)
	}
}
