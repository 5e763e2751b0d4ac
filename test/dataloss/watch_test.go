//go:build cluster || soak

package dataloss

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	coordination "k8s.io/api/coordination/v1"

	"bastide/test/dataloss/script"
)

// pod returns a checkout whose folder is the pod's volume.
func (c checkout) pod() checkout {
	var err error
	c.dir, err = c.player.Pod.Mount(c.t.Context(), false)
	must(c.t, err)
	return c
}

func (c checkout) lease() (l coordination.Lease) {
	_, text := c.player.Kubernetes(c.t.Context(), http.MethodGet, "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/bastide-maintain", "")
	must(c.t, json.Unmarshal(text, &l))
	return l
}

func TestRoundsGoOnDuringADumpOfHours(t *testing.T) {
	withPatchedEstate(t, "", true, func(t *testing.T, c checkout) {
		c.run(0, "cost", "at least 133 min to copy 100 GB through the gateway VPC-GW-S")
		c.write("saved")
		c.fault(`http: [{method: GET, path: "/rdb/v1/regions/*/backups/*", status: 200, body: {status: creating}}]`)

		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		log := make(chan string, 1)
		args := []string{"maintain", c.pod().dir, inCluster, "--every", "20m"}
		go func() {
			stdout, stderr, _, err := c.player.Run(ctx, args, script.Fault{})
			log <- fmt.Sprint(string(stdout), stderr, err)
		}()

		after := func(d time.Duration, failure string) {
			time.Sleep(d)
			l := c.lease()
			if time.Since(l.Spec.RenewTime.Time) > 21*time.Minute || !regexp.MustCompile(failure).MatchString(l.Annotations["bastide/failure"]) {
				t.Errorf("at %s, the last round was at %s with %v, want %s", time.Now(), l.Spec.RenewTime, l.Annotations, failure)
			}
		}
		after(150*time.Minute, "^$")
		after(time.Hour, "the task points has made no progress for 3 hours.*waiting for the database backup")
		c.fault("{}")
		after(10*time.Minute, "^$")

		stop()
		if said := <-log; strings.Count(said, "problem: ") != 1 || !strings.Contains(said, "done: copy a restore point") {
			t.Error(said)
		}
		c.restores(c.whole()[0], "saved")
	})
}

func TestStatusNamesTheCureOfAFailingPod(t *testing.T) {
	withPatchedEstate(t, "{backup: {postgres: null, copies: null}, services: null}", true, func(t *testing.T, c checkout) {
		const round = "maintain " + inCluster
		cure := "run `bastide iam " + c.dir + " maintain | sh`"
		c.run(0, "validate", "maintenance.alerts.heartbeat: no heartbeat URL is set")

		c.failProduct("instance", outages[0].rule)
		c.pod().run(4, round, "bastide iam staging maintain | sh")
		c.fault("{}")
		c.run(1, "status", "the status could not be read", cure)

		c.failProduct("staging-own", outages[0].rule)
		c.pod().run(4, round)
		c.fault("{}")
		c.run(1, "status", "lacks the permission set ObjectStorage", cure)
		c.pod().run(0, round)
		c.run(0, "status")

		// The file gains a product, and the pod's key does not.
		must(t, patchFile(c.dir, "{backup: {postgres: true}, services: {postgres: {type: DB-DEV-S, databases: [app], users: [{name: app}]}}}"))
		for range 2 {
			if said := c.run(0, "up --yes"); !strings.HasSuffix(said, cure) {
				t.Errorf("up does not end with the cure: %s", said)
			}
		}
		time.Sleep(24 * time.Hour)
		c.pod().run(1, round, "done: take a restore point")
		c.run(1, "status", "Managed Databases could not be read", cure)
	})
}

func TestRefusedReadsAboutThePodAndItsKeysAreNamed(t *testing.T) {
	withPatchedEstate(t, "", true, func(t *testing.T, c checkout) {
		if said := c.run(0, "status"); strings.Contains(said, "could not check") {
			t.Errorf("without a fault, every check should run:\n%s", said)
		}

		for _, refused := range []struct {
			path, command, note string
			code                int
		}{
			{"~pod.json", "plan", "the bucket records the maintenance pod's settings", 0},
			{"~pod.json", "status", "the bucket records the maintenance pod's settings", 4},
			{"~restore.json", "plan", "a restore is unfinished", 0},
			{"~/secrets/.*/access", "status", "Scaleway accepts the API keys of ", 0},
		} {
			c.fault(fmt.Sprintf("http: [{path: %q, status: 403}]", refused.path))
			c.run(refused.code, refused.command, "could not check whether "+refused.note)
		}
	})
}
