//go:build cluster || soak

package dataloss

import (
	"net/http"
	"path"
	"regexp"
	"strings"
	"testing"
	"time"

	"bastide/internal/store"
	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

const (
	restoreShop  = "restore --yes --confirm staging --namespace shop"
	restoreClaim = restoreShop + " --claim data-a-0"
	week         = 7 * 24 * time.Hour
)

// withKeptVolumes gives a test an estate with keepDeleted, whose stores have "last", and a point that has "saved".
func withKeptVolumes(t *testing.T, test func(c checkout, point string)) {
	withPatchedEstate(t, "{addons: {storage: {keepDeleted: 7d}}}", false, func(_ *testing.T, c checkout) {
		point := c.save("saved")
		c.write("last")
		test(c, point)
	})
}

// save writes a value, and returns a new point that has it.
func (c checkout) save(value ledger.Value) string {
	c.write(value)
	time.Sleep(time.Hour)
	c.run(0, "backup create")
	time.Sleep(time.Hour)

	all := c.whole()
	return all[len(all)-1]
}

func (c checkout) lose(what string) {
	must(c.t, c.player.stores.lose(c.t.Context(), what, ledger.VolumeA))
	must(c.t, c.player.stores.awaitDriver(c.t.Context()))
	time.Sleep(time.Hour)
}

func (c checkout) redeploy() { must(c.t, c.player.stores.deploy(c.t.Context())) }

func (c checkout) has(s ledger.Store, want ledger.Value) {
	c.t.Helper()
	if have := c.player.stores.read(c.t.Context(), ledger.Reading{}).Values[s]; have != want {
		c.t.Fatalf("%s has %q, want %q", s, have, want)
	}
}

// follow runs the first restore in some output that contains a text, and returns its output.
func (c checkout) follow(said, text string) string {
	c.t.Helper()
	match := regexp.MustCompile("`bastide restore \\S+ ([^`]*" + text + "[^`]*)`").FindStringSubmatch(said)
	if match == nil {
		c.t.Fatalf("no printed restore contains %q: %s", text, said)
	}

	command := "restore --yes --confirm staging " + match[1]
	if regexp.MustCompile(`--volume [0-9a-f]{8}-`).MatchString(command) {
		must(c.t, c.player.takePrecaution(c.t.Context(), c.run(3, command, "scw block snapshot create")))
	}
	return c.run(0, command)
}

// maintainFor does a round before and after some time.
func (c checkout) maintainFor(d time.Duration) {
	for _, pause := range []time.Duration{0, d} {
		time.Sleep(pause)
		_, stderr, exit, err := c.player.Run(c.t.Context(), []string{"maintain", c.dir}, script.Fault{})
		if err != nil || exit > 1 {
			c.t.Fatalf("maintain exits with %d (%v): %s", exit, err, stderr)
		}
	}
	must(c.t, c.player.stores.awaitDriver(c.t.Context()))
}

func (c checkout) loseEtcd() string {
	time.Sleep(time.Minute)
	c.player.LoseEtcd()
	return c.run(0, "restore --yes --confirm staging")
}

// losesEtcdAfterAKill kills the restore of a claim before its etcd snapshot, and writes "last" to the new volume.
func (c checkout) losesEtcdAfterAKill() {
	c.write("damaged")
	kill := script.Step("restore claim a kill-before=etcd").Fault()
	_, _, _, err := c.player.Run(c.t.Context(), append(strings.Fields(restoreClaim), c.dir), kill)
	must(c.t, err)

	c.write("last")
	time.Sleep(time.Hour) // its lock expires
	c.loseEtcd()
	c.has(ledger.VolumeA, "damaged")
}

func TestEveryRestoreLeadsToTheLastWrite(t *testing.T) {
	for name, story := range map[string]func(c checkout, point string){
		"a pipeline has created the namespace again": func(c checkout, _ string) {
			c.lose("namespace")
			c.redeploy()
			c.follow(c.run(0, restoreShop), "data-a-0")
		},
		"the claim has got another volume since the snapshot": func(c checkout, _ string) {
			c.run(0, restoreClaim)
			c.write("last")
			c.lose("namespace")
			c.run(0, restoreShop)
		},
		"the snapshot has an empty successor": func(c checkout, _ string) {
			c.lose("claim")
			c.run(0, "etcd snapshot")
			c.lose("namespace")
			c.run(0, restoreShop)
		},
		"only a point has its successor": func(c checkout, _ string) {
			c.lose("claim")
			c.save("after the loss")
			c.lose("volume")
			c.lose("namespace")
			c.follow(c.run(3, restoreShop, "--snapshot latest"), "--volume")
		},
		"the user has tried the volume of a second loss": func(c checkout, _ string) {
			c.lose("claim")
			c.write("after the loss")
			c.lose("claim")
			c.follow(c.follow(c.run(1, "status"), "--volume"), "--volume")
			c.has(ledger.VolumeA, "after the loss")
			c.follow(c.run(1, "status"), "data-a-0")
		},
		"etcd is lost after a killed restore": func(c checkout, _ string) {
			c.losesEtcdAfterAKill()
			c.follow(c.run(1, "status"), "data-a-0")
		},
		"up has ended that restore": func(c checkout, _ string) {
			c.losesEtcdAfterAKill()
			c.run(0, "up --yes")
			c.follow(c.run(0, restoreClaim+" --dry-run"), "--volume")
		},
		"the named point has an empty successor": func(c checkout, _ string) {
			c.lose("claim")
			c.follow(c.run(0, restoreShop+" --point "+c.save("after the loss")), "data-a-0")
		},
		"a volume is lost again after its first point is gone": func(c checkout, point string) {
			c.lose("claim")
			c.save("after the loss")
			c.follow(c.run(1, "status"), "--volume")
			c.save("last")
			c.run(0, "backup delete --yes ENV "+point)
			c.lose("claim")
			c.follow(c.run(1, "status"), "data-a-0")
		},
		"a claim without a point": func(c checkout, point string) {
			c.lose("claim")
			c.follow(c.run(3, restoreClaim, "--point "+point), "--volume")
		},
		"a claim with a named point": func(c checkout, point string) {
			c.lose("claim")
			c.goesBackAndForth(restoreClaim + " --point " + point)
		},
		"a namespace with a named point": func(c checkout, point string) {
			c.lose("namespace")
			c.goesBackAndForth(restoreShop + " --point " + point)
		},
		"a whole point": func(c checkout, point string) {
			c.lose("namespace")
			c.goesBackAndForth("restore --yes --confirm staging --point " + point)
		},
		"etcd is lost after the restore of a claim": func(c checkout, _ string) {
			c.write("damaged")
			c.run(0, restoreClaim)
			c.write("last")
			c.loseEtcd()
		},
	} {
		t.Run(name, func(t *testing.T) {
			withKeptVolumes(t, func(c checkout, point string) {
				story(c, point)
				c.has(ledger.VolumeA, "last")
			})
		})
	}
}

// goesBackAndForth restores the point, and weeks later follows what the prompt has said about the skipped volume.
func (c checkout) goesBackAndForth(command string) {
	c.maintainFor(time.Hour)
	prompt := c.run(0, command+" --dry-run", "may contain newer data")
	c.run(0, command)
	c.has(ledger.VolumeA, "saved")

	c.maintainFor(2 * week)
	c.follow(prompt, "data-a-0 --volume")
}

func TestARescueNamesTheVolumeThatItsSnapshotLacks(t *testing.T) {
	withKeptVolumes(t, func(c checkout, _ string) {
		c.write("damaged")
		c.run(0, restoreClaim)
		c.write("last")
		id, _ := c.player.stores.volumeID(c.t.Context(), ledger.VolumeA)

		all, err := c.bucket().Snapshots(c.t.Context())
		must(c.t, err)
		newest, _ := store.ChooseForRescue(all, time.Time{})
		must(c.t, c.bucket().RemoveSnapshot(c.t.Context(), newest))

		said := strings.NewReplacer("NAMESPACE", "shop", "CLAIM", "data-a-0").Replace(c.loseEtcd())
		c.has(ledger.VolumeA, "damaged")
		if n := strings.Count(said, "--volume "+id); n != 2 {
			c.t.Fatalf("the prompt and the result name %s %d times: %s", id, n, said)
		}

		used, _ := c.player.stores.volumeID(c.t.Context(), ledger.VolumeB)
		c.run(3, restoreClaim+" --volume "+used, "data-b-0 uses")
		c.run(3, restoreClaim+" --volume 00000000-0000-4000-8000-000000000000", "has left a volume")
		c.run(3, restoreShop+" --claim other --volume "+id, "deploy the application")
		c.run(3, restoreClaim+",data-b-0 --volume "+id+","+used, "once for each claim")

		c.run(1, "status", "--volume "+id)
		c.follow(said, id)
		c.has(ledger.VolumeA, "last")
		c.run(0, "status")
		c.run(0, restoreClaim+" --volume "+id, "changed nothing")
	})
}

func TestAVolumesWeekStartsWhenItsNeedEnds(t *testing.T) {
	withKeptVolumes(t, func(c checkout, _ string) {
		id, _ := c.player.stores.volumeID(c.t.Context(), ledger.VolumeA)
		existsAfter := func(d time.Duration, want bool) {
			c.t.Helper()
			c.maintainFor(d)
			if status, _ := c.player.Region(c.t.Context(), http.MethodGet, "/sim/volumes/"+id+"/content", ""); (status == http.StatusOK) != want {
				c.t.Fatalf("the volume answers with %d", status)
			}
		}

		c.lose("claim")
		existsAfter(2*week, true)

		must(c.t, expect(c.player.Kubernetes(c.t.Context(), http.MethodPatch, path.Join(workloads, "a"), `{"spec": {"replicas": 0}}`)))
		existsAfter(2*week, true)

		c.lose("namespace")
		existsAfter(week-time.Hour, true)
		existsAfter(2*time.Hour, false)
	})
}

func TestALaterLossDoesNotBringTheDamageBack(t *testing.T) {
	for name, story := range map[string]func(c checkout, good string) ledger.Store{
		"the advice for a database, after a rescue": func(c checkout, good string) ledger.Store {
			c.run(0, restoreDatabase+" --point "+good, "may still contain the damage")
			c.loseEtcd()
			c.lose("database")
			c.follow(c.run(1, "status"), "--database")
			return ledger.Database
		},
		"a database without a point": func(c checkout, good string) ledger.Store {
			c.run(0, restoreDatabase+" --point "+good)
			c.lose("database")
			c.run(0, restoreDatabase)
			return ledger.Database
		},
		"a claim that has had its volume back": func(c checkout, good string) ledger.Store {
			c.run(0, restoreClaim+" --point "+good, "may still contain the damage")
			c.lose("claim")
			c.follow(c.run(1, "status"), "--volume")
			c.lose("volume")
			c.run(0, restoreClaim)
			return ledger.VolumeA
		},
		"a namespace": func(c checkout, good string) ledger.Store {
			c.run(0, restoreClaim+" --point "+good)
			c.lose("volume")
			c.lose("namespace")
			c.run(0, restoreShop)
			return ledger.VolumeA
		},
	} {
		t.Run(name, func(t *testing.T) {
			withKeptVolumes(t, func(c checkout, good string) {
				c.save("damaged")
				c.has(story(c, good), "saved")
			})
		})
	}
}
