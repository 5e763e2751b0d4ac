package compat

import (
	"bytes"
	"crypto/sha256"
	"encoding/xml"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/backup/points"
	"bastide/internal/session"
	"bastide/internal/sim"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

func TestStoredSealsVouchForTheirPoints(t *testing.T) {
	forEach(t, withSeals, func(t *testing.T, r release) {
		all, err := points.Read(t.Context(), r.open(t).Session)
		check(t, err)

		if want := len(r.glob(t, "bucket/points/*.json")); len(all) != want {
			t.Fatalf("there are %d points, want %d", len(all), want)
		}
		for _, p := range all {
			if !p.Sealed || p.Unfinished || p.Damaged != "" {
				t.Errorf("%s is %s; sealed: %t, damage: %q", p.ID, p.State, p.Sealed, p.Damaged)
			}
		}
	})
}

func TestStoredChecksAreRemembered(t *testing.T) {
	forEach(t, withSeals, func(t *testing.T, r release) {
		kept, err := r.open(t).Store()
		check(t, err)

		checks, err := kept.Checks(t.Context(), store.CheckedPoints)
		check(t, err)

		got := offers{}
		got.leaves("checks", reflect.ValueOf(checks))
		got.includes(t, r, "checks")
	})
}

func TestStoredSealedRestoresAreUnfinished(t *testing.T) {
	forEach(t, withSeals, func(t *testing.T, r release) {
		got := offers{}
		for _, listing := range r.glob(t, "restores/*.xml") {
			name := strings.TrimSuffix(filepath.Base(listing), ".xml")
			record, err := r.replayRestores(t, name).StoredRestores(t.Context())
			check(t, err)

			if record.Stage == "" && len(record.Parts) == 0 {
				t.Errorf("today's code does not believe the record %s: %#v", name, record)
			}
			got.restores(name, record)
		}

		got.includes(t, r, "restores")
	})
}

// restores adds the entries of a record, and the commands that finish them.
func (o offers) restores(name string, record store.Restores) {
	type fields store.Intent // without the method String, at which leaves would stop
	o.leaves(name+".Intent", reflect.ValueOf(fields(record.Intent)))
	o.leaves(name+".Parts", reflect.ValueOf(record.Parts))
	o.leaves(name+".Scratch", reflect.ValueOf(record.Scratch))

	read := restores.FromStored(record)
	o.add("%s keeps the workers off: %t", name, read.Cluster.KeepsWorkersOff())

	if record.OfPoint() {
		o.add("%s continues with: %q", name, withoutContinue(read.Needing(store.Point{ID: record.Snapshot})))
	}
	for i, part := range read.Parts {
		o.add("%s.Parts[%d] continues with: %q", name, i, withoutContinue(part.Resume()))
	}
}

// withoutContinue returns a command without the flag that earlier releases did not print.
func withoutContinue(command []string) []string {
	return slices.DeleteFunc(command, func(word string) bool { return word == "--continue" })
}

// replayRestores returns a bucket that has only a stored restore.json. Its seal names the ID of its version, which an
// upload would change.
func (r release) replayRestores(t *testing.T, name string) *store.Store {
	record := read(t, r.stored+"restores/"+name+".json")
	listing := r.stored + "restores/" + name + ".xml"
	var version struct {
		ID       string    `xml:"Version>VersionId"`
		ETag     string    `xml:"Version>ETag"`
		Modified time.Time `xml:"Version>LastModified"`
	}
	check(t, xml.Unmarshal(read(t, listing), &version))

	routes := http.NewServeMux()
	routes.HandleFunc("GET /{bucket}/{$}", func(w http.ResponseWriter, call *http.Request) { http.ServeFile(w, call, listing) })
	routes.HandleFunc("GET /{bucket}/restore.json", func(w http.ResponseWriter, call *http.Request) {
		w.Header().Set("Date", r.at.Format(http.TimeFormat))
		w.Header().Set("ETag", version.ETag)
		w.Header().Set("X-Amz-Version-Id", version.ID)
		w.Header().Set("X-Amz-Meta-Bastide-Sha256", fmt.Sprintf("%x", sha256.Sum256(record)))
		http.ServeContent(w, call, "restore.json", version.Modified, bytes.NewReader(record))
	})
	server := httptest.NewServer(routes)
	t.Cleanup(server.Close)

	e, _ := r.team(t)
	s := session.New(e, session.Config{Path: r.stored + "env", Notice: func(text string) { t.Log(text) },
		LookupEnv: lookupIn(map[string]string{"HOME": t.TempDir(), "SCW_API_URL": server.URL, "SCW_S3_ENDPOINT": server.URL,
			"SCW_S3_USE_PATH_STYLE": "true", "SCW_ACCESS_KEY": sim.AccessKey, "SCW_SECRET_KEY": "6a1b1b7e-0000-4000-8000-000000000001"})})
	t.Cleanup(func() { check(t, s.Close()) })

	kept, err := s.Store()
	check(t, err)
	return kept
}

func lookupIn(vars map[string]string) func(string) (string, bool) {
	return func(name string) (string, bool) {
		value, is := vars[name]
		return value, is
	}
}
