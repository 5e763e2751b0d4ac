//go:build cluster || soak

package dataloss

import (
	"errors"
	"fmt"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/tier"
	"bastide/test/dataloss/ledger"
	"bastide/test/dataloss/script"
)

// outages are the ways in which a product fails, as parts of a fault rule.
var outages = []struct{ name, rule string }{
	{"403", "status: 403, body: {type: permissions_denied, message: insufficient permissions}"},
	{"503", "status: 503, body: {message: unavailable}"},
	{"silence", "hang: true"},
}

// The products, by the first segment of their paths.
const (
	wayToNodes  = "vpc vpc-gw ipam instance "
	allProducts = wayToNodes + "block lb staging-own rdb secret-manager domain registry baremetal iam account product-catalog"
)

// outageCommands need some products. A restore has to bring a store back, and to leave it alone if it fails.
var outageCommands = []struct {
	line, needs, withServices string
	store                     ledger.Store
}{
	{"kubeconfig", wayToNodes, "", ""}, // it finds the cluster as door does, which has the scene door-outages
	{"maintain", wayToNodes + "block lb staging-own iam secret-manager", "rdb domain registry", ""},
	{"backup create", wayToNodes + "block staging-own", "rdb", ""},
	{"restore --namespace shop --point POINT", wayToNodes + "block staging-own", "", ledger.VolumeB},
	{"restore --namespace shop --claim " + claimOf(ledger.VolumeA) + " --point POINT", wayToNodes + "block staging-own", "", ledger.VolumeA},
	{"restore --from replica --namespace shop --claim " + claimOf(ledger.VolumeA) + " --point POINT",
		wayToNodes + "block staging-own", "", ledger.VolumeA},
	{"restore --database app --point POINT", "block staging-own", "rdb", ledger.Database},
	{"restore --point POINT", wayToNodes + "block lb staging-own secret-manager", "rdb", ledger.VolumeA},
	{"restore --snapshot POINT", wayToNodes + "block lb staging-own secret-manager", "", ledger.Etcd},
}

func (c checkout) fault(rules string) {
	must(c.t, expect(c.player.Region(c.t.Context(), http.MethodPost, "/sim/faults", rules)))
}

func (c checkout) failProduct(product, rule string) {
	if product == "staging-own" { // the bucket stands for Object Storage, which answers in XML
		rule = strings.NewReplacer("{type: permissions_denied, message: insufficient permissions}", "'<Error><Code>AccessDenied</Code></Error>'",
			"{message: unavailable}", "'<Error><Code>ServiceUnavailable</Code></Error>'").Replace(rule)
	}
	c.fault(fmt.Sprintf(`http: [{path: "~^/%s(/|$)", %s}]`, product, rule))
}

// The cluster tier plays a few rows, and the soak tier the whole table.
func TestOnlyCommandsThatNeedAProductFailWithIt(t *testing.T) {
	sample := []string{"plain/rdb/503", "plain/secret-manager/403", "services/rdb/403", "services/registry/silence"}
	files := map[string]string{"plain": "{backup: {postgres: null}, services: null}",
		"services": "{services: {registry: {name: shop-images}}, dns: {zone: example.org, api: api}}"}

	for file, patch := range files {
		for product := range strings.FieldsSeq(allProducts) {
			for _, outage := range outages {
				name := path.Join(file, product, outage.name)
				if !tier.Soak && !slices.Contains(sample, name) {
					continue
				}

				t.Run(name, func(t *testing.T) {
					withPatchedEstate(t, patch, false, func(_ *testing.T, c checkout) {
						c.playOutage(product, outage.rule, file == "services")
					})
				})
			}
		}
	}
}

func (c checkout) playOutage(product, rule string, hasServices bool) {
	ctx := c.t.Context()
	read := func(s ledger.Store) ledger.Value { return c.player.stores.read(ctx, ledger.Reading{}).Values[s] }

	for _, command := range outageCommands {
		needs := strings.Fields(command.needs)
		if hasServices {
			needs = append(needs, strings.Fields(command.withServices)...)
		} else if command.store == ledger.Database {
			continue
		}

		args := append(strings.Fields(command.line), c.dir)
		if command.store != "" {
			args[slices.Index(args, "POINT")] = c.damage(command.store)
			args = append(args, "--yes", "--confirm", estateName)
		}
		if slices.Contains(args, "replica") {
			c.run(0, "backup copy")
		}
		before := read(command.store)

		c.failProduct(product, rule)
		begun := time.Now()
		stdout, stderr, exit, err := c.player.Run(ctx, args, script.Fault{})
		must(c.t, err)
		c.fault("{}")
		c.t.Logf("%s: exit %d after %s", command.line, exit, time.Since(begun).Round(time.Second))

		want := before
		if exit == 0 && command.store != "" {
			want = "saved"
		}
		if got := read(command.store); got != want || (exit != 0 && !slices.Contains(needs, product)) {
			c.t.Errorf("%s: exit %d, and the data is %q, want %q:\n%s%s", command.line, exit, got, want, stdout, stderr)
		}
		if exit != 0 && command.store != "" {
			c.run(0, strings.Replace(strings.Join(args, " "), c.dir, "ENV", 1))
		}
	}
}

// damage takes a point, and then overwrites a store, or deletes the namespace of the second volume.
func (c checkout) damage(s ledger.Store) (point string) {
	ctx := c.t.Context()
	must(c.t, c.player.stores.write(ctx, s, "saved"))
	c.run(0, "backup create")
	point = slices.Max(c.whole())

	if s == ledger.VolumeB {
		must(c.t, errors.Join(c.player.stores.lose(ctx, "namespace", s), c.player.stores.awaitDriver(ctx)))
	} else {
		must(c.t, c.player.stores.write(ctx, s, "later"))
	}
	return point
}

func TestNothingUnreadIsPrunedOrCalledLost(t *testing.T) {
	withEstate(t, func(t *testing.T, c checkout) {
		c.backUpDaily(2)
		whole := c.whole()
		copies := c.whole("--from", "replica")

		c.failProduct("rdb", outages[1].rule)
		for range 3 {
			time.Sleep(8 * 24 * time.Hour)
			said := c.run(1, "maintain", "done: take a restore point", "done: copy", "Managed Databases could not be read")
			if wrong := regexp.MustCompile(`is broken|lost|does not exist|deleted the restore`).FindString(said); wrong != "" {
				t.Errorf("the round says %q: %s", wrong, said)
			}
		}
		c.run(4, "status", "Managed Databases could not be read", "is partial")
		c.run(4, "up --yes")
		c.run(4, "destroy --yes")

		c.fault("{}")
		if left := c.whole(); !slices.Equal(left, whole) {
			t.Fatalf("of the points %v, %v are left", whole, left)
		}
		if left := c.whole("--from", "replica"); !slices.Equal(left, copies) {
			t.Fatalf("of the copies %v, %v are left", copies, left)
		}
		c.restores(whole[0], "day0")
	})
}
