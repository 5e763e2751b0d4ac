//go:build soak

package dataloss

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
	"bastide/test/dataloss/surface"
)

// The kinds of claims whose data has to outlast every change. Each has a StatefulSet of its name.
const (
	plain       ledger.Store = "plain"
	owned       ledger.Store = "owned"
	retained    ledger.Store = "retained"
	terminating ledger.Store = "terminating"
)

var lastingClaims = []ledger.Store{plain, owned, retained, terminating}

const (
	// The pod of the plain claim also has a generic ephemeral volume.
	ephemeralVolume = `"volumes": [{"name": "scratch", "ephemeral": {"volumeClaimTemplate": {"spec": {
		"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}}}],`
	ephemeralClaim = "plain-0-scratch"

	onSecondWorker = `"affinity": {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "preference": {
		"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["staging-web-2"]}]}}]}},`
)

func claimsManifest() string {
	const containers, replicas = `"containers":`, `"replicas": 1,`
	special := map[ledger.Store][]string{
		plain:    {containers, ephemeralVolume + containers},
		owned:    {replicas, replicas + `"persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Delete"},`},
		retained: {"scw-bssd", "scw-bssd-retain"},
	}

	text := "---\n{apiVersion: v1, kind: Namespace, metadata: {name: shop}}"
	for _, claim := range lastingClaims {
		set := strings.Replace(fmt.Sprintf(workload, claim), containers, onSecondWorker+containers, 1)
		text += "\n---\n" + strings.Join(strings.Fields(strings.NewReplacer(special[claim]...).Replace(set)), " ")
	}
	return text
}

// claimTable is an estate with two workers and one claim of each kind.
type claimTable struct {
	stores
	world *onCluster
	env   string
}

// Every row has to leave the last write of each claim on a volume, and the advice of status has to bring it back.
func TestClaimsOnACluster(t *testing.T) {
	world, p := openRegion(t, `{pools: [{name: web, count: 2, type: PLAY2-MICRO}], talos: {snapshot: null},
  services: null, store: null, backup: {postgres: null, copies: null}}`)
	c := claimTable{stores{World: world}, world, p.Env}
	must(t, os.WriteFile(filepath.Join(c.env, "claims.yaml"), []byte(claimsManifest()), 0o600))
	must(t, os.WriteFile(filepath.Join(c.env, "claims-2.yaml"), []byte(strings.ReplaceAll(claimsManifest(), "app:1", "app:2")), 0o600))
	must(t, patchFile(c.env, "addons: {manifests: [{name: claims, files: [claims.yaml]}]}"))
	c.run(t, "up ENV --yes")

	var err error
	p.checkouts, err = openCheckouts(p.Env, p.Identity)
	must(t, err)
	c.writeAll(t, "first")
	c.run(t, "backup create ENV")
	first, err := p.list(t.Context())
	must(t, err)

	for _, change := range surface.ClusterChanges {
		passed := t.Run(change.Name, func(t *testing.T) {
			c.writeAll(t, change.Name)
			must(t, expect(c.Kubernetes(t.Context(), http.MethodDelete, claimURI(terminating), "")))
			c.apply(t, change)
			c.check(t, change.Name)
		})
		if !passed {
			return // the later rows would begin with its damage
		}
	}

	// The first point is from before all changes, and the retention keeps it as the first of its day.
	c.run(t, "restore ENV --confirm staging --point "+first[0].ID)
	c.check(t, "first")
}

func (c claimTable) try(t *testing.T, command string) (said string, exit int) {
	stdout, stderr, exit, err := c.Run(t.Context(), strings.Fields(strings.Replace(command, "ENV", c.env, 1)), script.Fault{})
	must(t, err)
	t.Logf("bastide %s: exit %d", command, exit)
	return string(stdout) + stderr, exit
}

func (c claimTable) run(t *testing.T, command string) {
	if said, exit := c.try(t, command); exit != 0 {
		t.Fatal(said)
	}
}

// writeAll moves the pods to the second worker, and writes to each claim.
func (c claimTable) writeAll(t *testing.T, row string) {
	ctx := t.Context()
	c.world.openDoor(t)
	must(t, expect(c.Kubernetes(ctx, http.MethodDelete, shop+"/pods", "")))

	for _, claim := range lastingClaims {
		must(t, until(ctx, func() bool {
			uri := shop + "/pods/" + string(claim) + "-0"
			pod := c.get(ctx, uri)
			if pod.Spec.NodeName == "staging-web-1" {
				c.Kubernetes(ctx, http.MethodDelete, uri, "")
			}
			return pod.Status.Phase == "Running" && pod.Metadata.DeletionTimestamp == "" && pod.Spec.NodeName == "staging-web-2"
		}))
		must(t, c.write(ctx, claim, ledger.Value(row+" "+string(claim))))
		if claim != retained { // an earlier row may have retained it
			must(t, c.setReclaimPolicy(ctx, claim, "Delete"))
		}
	}
}

func (c claimTable) apply(t *testing.T, change surface.Change) {
	file := filepath.Join(c.env, fileName)
	before, err := os.ReadFile(file)
	must(t, err)

	if change.Patch != "" {
		must(t, patchFile(c.env, change.Patch))
	}
	if len(change.Commands) == 0 {
		c.run(t, "up ENV --yes")
	}
	for _, command := range change.Commands {
		c.run(t, command)
	}

	if change.Revert {
		must(t, os.WriteFile(file, before, 0o600))
		c.run(t, "up ENV --yes")
	}
}

var restoreOfAClaim = regexp.MustCompile("`bastide (restore [^`]+--namespace[^`]+)`")

func (c claimTable) check(t *testing.T, row string) {
	ctx := t.Context()
	c.world.openDoor(t) // the credentials or the gateway may be new
	must(t, c.awaitDriver(ctx))

	held := c.holdings(ctx, ledger.Reading{})
	for _, claim := range lastingClaims {
		if !slices.ContainsFunc(held, func(h ledger.Holding) bool { return h.IsVolume && string(h.Value) == row+" "+string(claim) }) {
			t.Fatalf("no volume has the last write of the %s claim: %v", claim, held)
		}
	}
	for _, volume := range c.get(ctx, persistentVolumes).Items {
		if volume.Spec.ClaimRef.Name == ephemeralClaim && volume.Spec.PersistentVolumeReclaimPolicy != "Delete" {
			t.Error("an ephemeral volume is retained, and would cost money for ever")
		}
	}

	var said string
	for range mostAdvice {
		said, _ = c.try(t, "status ENV --output json")
		advice := restoreOfAClaim.FindStringSubmatch(said)
		if advice == nil {
			break
		}
		c.run(t, advice[1]+" --yes --confirm staging")
	}
	for _, claim := range lastingClaims {
		if have := c.readVolume(ctx, claim); string(have) != row+" "+string(claim) {
			t.Errorf("after the advice, the %s claim has %s, and status says %s", claim, have, said)
		}
	}
}
