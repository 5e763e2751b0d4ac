//go:build cluster || soak

package dataloss

import (
	"bytes"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"testing"
	"time"

	"bastide/internal/store"
	"bastide/test/dataloss/ledger"
)

var backupCommands = []string{"backup create", "backup copy", "etcd snapshot"}

// backUpDaily takes one backup of each kind on some days. They have the values day0, day1 and so on.
func (c checkout) backUpDaily(days int) {
	for day := range days {
		c.write(ledger.Value(fmt.Sprint("day", day)))
		c.backUp()
		time.Sleep(24 * time.Hour)
	}
}

func (c checkout) backUp(texts ...string) {
	c.t.Helper()
	for _, command := range backupCommands {
		c.run(0, command, texts...)
	}
}

// snapshots lists the good snapshots of etcd that a command has taken.
func (c checkout) snapshots() (ids []string) {
	all, err := c.bucket().Snapshots(c.t.Context())
	must(c.t, err)
	for _, s := range all {
		if s.By == store.TakenByCommand && s.Good() {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

func (c checkout) hasOfEachKind(want int) {
	c.t.Helper()
	points := c.whole()
	copies := c.whole("--from", "replica")
	snapshots := c.snapshots()
	if len(points) != want || len(copies) != want || len(snapshots) != want {
		c.t.Fatalf("want %d of each kind, have the points %v, the copies %v and the snapshots %v", want, points, copies, snapshots)
	}
}

func (c checkout) record() []byte {
	text, err := c.bucket().TeamRecord(c.t.Context())
	must(c.t, err)
	return text
}

// keepingOne returns a checkout whose file keeps one backup of each kind.
func (c checkout) keepingOne() checkout {
	other := c.clone()
	other.edit("keep: 2, daily: 2, weekly: 2}", "keep: 1, daily: 0, weekly: 0}\n  etcd: {keep: {last: 1, daily: 1, weekly: 1}}")
	other.edit("keep: 2}", "keep: 1}")
	return other
}

func TestOnlyUpLowersTheRetention(t *testing.T) {
	withEstate(t, func(t *testing.T, current checkout) {
		old := current.keepingOne()
		old.run(0, "up --yes")
		current.edit("daily: 2", "daily: 30")
		current.edit("keep: 2}", "keep: 30}")
		current.run(0, "up") // a higher retention needs no yes
		current.backUpDaily(3)

		old.backUp("the estate's recorded retention keeps 3 more")
		old.run(0, "etcd check")
		current.hasOfEachKind(4)

		first := current.whole()[0]
		before := current.record()
		old.restores(first, "day0")
		if after := current.record(); !bytes.Equal(before, after) {
			t.Fatalf("the restore has changed the record from %s to %s", before, after)
		}

		firstSnapshot := current.snapshots()[0]
		old.run(2, "plan --exit-code", "restore points from", "off-site copies from", first, firstSnapshot)
		old.run(3, "up", first)
		old.run(3, "upgrade", first)
		old.run(3, "up --approved 00000000000000000000", "this is not the approved plan")
		old.run(0, "up --yes", first)
		old.backUp()

		left := slices.Concat(current.whole(), current.whole("--from", "replica"), current.snapshots())
		if slices.Contains(left, first) || slices.Contains(left, firstSnapshot) {
			t.Errorf("after up, the old file still does not prune: %v", left)
		}
	})
}

func TestRetentionWithoutAUsableRecord(t *testing.T) {
	withEstate(t, func(t *testing.T, current checkout) {
		old := current.keepingOne()
		whole := current.record()
		current.backUpDaily(1)

		must(t, expect(current.player.Region(t.Context(), http.MethodPost, "/sim/faults", `http: [{path: "~team.json", status: 403}]`)))
		old.backUp("says how long backups stay, and was not read")
		must(t, expect(current.player.Region(t.Context(), http.MethodPost, "/sim/faults", "{}")))
		time.Sleep(24 * time.Hour)

		must(t, current.bucket().KeepTeamRecord(t.Context(), whole[:20]))
		old.backUp("says how long backups stay, and is damaged")
		current.hasOfEachKind(3)
		time.Sleep(24 * time.Hour)

		ofOlderRelease := regexp.MustCompile(`,"retention":.*`).ReplaceAll(whole, []byte("}"))
		must(t, current.bucket().KeepTeamRecord(t.Context(), ofOlderRelease))
		old.backUp()
		current.hasOfEachKind(1)

		current.run(0, "plan --exit-code")
		current.run(0, "up")
		if now := current.record(); !bytes.Equal(now, whole) {
			t.Errorf("up has written %s, want %s", now, whole)
		}
	})
}

func TestARestoreLetsNothingExpireSooner(t *testing.T) {
	withEstate(t, func(_ *testing.T, current checkout) {
		current.edit("services: {", "services: {buckets: [{name: uploads, lifecycle: [{name: old, expireDays: 10}]}], ")
		old := current.clone()
		current.edit("expireDays: 10", "expireDays: 90")
		current.edit("type: DB-DEV-S", "type: DB-DEV-S, backup: {keepDays: 30}")
		current.run(0, "up --yes")
		current.backUpDaily(1)

		old.restores(current.whole()[0], "day0")
		current.run(0, "plan --exit-code")
		old.run(0, "up --yes", "expire 10", "kept 7 days")
	})
}
