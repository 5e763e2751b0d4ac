package probe_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"bastide/internal/command/probe"
	"bastide/internal/estate/iam"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/tier"
)

// rewrite writes the usual file with some texts replaced.
func (a *account) rewrite(oldAndNew ...string) {
	a.t.Helper()
	if err := os.WriteFile(filepath.Join(a.dir, "estate.yaml"), []byte(strings.NewReplacer(oldAndNew...).Replace(file)), 0o600); err != nil {
		a.t.Fatal(err)
	}
}

func resultOf(r *probe.Report, name string) probe.Result {
	return r.Results[slices.IndexFunc(r.Results, func(x probe.Result) bool { return x.Name == name })]
}

func bootsServers(t *testing.T) {
	t.Helper()
	if tier.Pick(true, false, false) {
		t.Skip("it boots servers, so make test-all runs it")
	}
}

// A new account has no quota for the workers' type. Both parts of the advice lead to the question for consent.
func TestTypesOfTheFileNeedTheirQuota(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	no := errors.New("no")
	ask := func(worker string, sets ...probe.Set) (offered string, err error) {
		a.rewrite("PLAY2-NANO, count: 1}", "DEV1-M, count: 1}\npools: [{name: web, count: 1, type: "+worker+"}]")
		o := options(sets...)
		o.Consent = func(_ context.Context, offers []probe.Offer, _ time.Duration) error {
			offered = fmt.Sprint(offers)
			return no
		}
		_, err = probe.Run(t.Context(), a.open(false), o)
		a.unchanged()
		return offered, err
	}
	_, err := ask("PRO2-L", probe.Instance, probe.Private)
	if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), "quota for PRO2-L") {
		t.Errorf("without a quota: %v", err)
	}
	if offered, err := ask("PRO2-L", probe.Private); !strings.Contains(offered, "DEV1-M") {
		t.Errorf("with fewer sets: %v: %s", err, offered)
	}
	if offered, err := ask("DEV1-L", probe.Instance, probe.Private); !strings.Contains(offered, "DEV1-L") || strings.Contains(offered, "PLAY2") {
		t.Errorf("with another type: %v: %s", err, offered)
	}
}

// The node boots the image that up would build. It takes a configuration although the estate has no secrets bundle.
func TestNodeThatStaysAwayAfterItsRebootBlocks(t *testing.T) {
	t.Parallel()
	bootsServers(t)
	a := newAccount(t)
	a.rewrite("firstBootFirewall: false, ", "", "172.16.0.0", "172.20.4.0")
	image := blueprint.ImageOf(a.open(false).Estate.Disks()[0])
	var imported atomic.Bool
	o := options(probe.Private)
	o.Limits.Reboot = 2 * time.Second
	o.Note = func(_, text string) {
		if strings.HasPrefix(text, "rebooting the node") {
			imported.Store(strings.Contains(strings.Join(a.resources(), "\n"), image))
			a.call("POST", "/sim/faults", `disprove: [private-boot]`)
		}
	}
	x := resultOf(a.probe(o), "private-config")
	if !x.Blocks || !strings.Contains(x.Seen, "not back from its reboot") || !imported.Load() {
		t.Errorf("%+v; %s was imported: %t", x, image, imported.Load())
	}
}

// TestEveryBeliefIsDisproved has the run without the firewall, which tells the two causes apart.
func TestSilenceBehindTheImagesFirewallNamesIt(t *testing.T) {
	t.Parallel()
	bootsServers(t)
	a := newAccount(t)
	a.rewrite("diskEncryption: true, firstBootFirewall: false", "diskEncryption: false")
	a.call("POST", "/sim/faults", `disprove: [bastion-source]`)
	o := options(probe.Private)
	o.Limits.Boot = time.Second
	r := a.probe(o)
	answers(t, r, probe.Unknown, []string{"bastion-source", "private-config"}, "")
	if x := resultOf(r, "private-boot"); !x.Blocks || !strings.Contains(x.Meaning, "firstBootFirewall: false") {
		t.Errorf("%+v", x)
	}
}

func TestRightsOfANewKeyAreWaitedFor(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	grant := func(set string) {
		a.call("PUT", "/iam/v1alpha1/rules", fmt.Sprintf(`{"policy_id": %q, "rules": %s}`, a.backupPolicy, asJSON([]iam.Rule{{Sets: []string{set}}})))
	}
	grant("IPAMReadOnly")
	o := options()
	answers(t, a.probe(o), probe.Unknown, []string{"backup-upload", "backup-acl"}, "")
	var once sync.Once
	o.Limits.Rights = time.Hour
	o.Note = func(_, text string) {
		if strings.Contains(text, "rights of the key") {
			once.Do(func() { grant("ObjectStorageObjectsWrite") })
		}
	}
	answers(t, a.probe(o), probe.Holds, []string{"backup-upload", "backup-acl"}, "")
}
