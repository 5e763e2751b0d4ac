package compat

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"

	"bastide/internal/scaleway/objects"
	"bastide/internal/session"
	"bastide/internal/sim"
	"bastide/internal/vault"
)

// storedEstate is an estate without servers, whose bucket and replica have what a release wrote there.
type storedEstate struct {
	*session.Session
	bucket rawBucket
}

func (r release) open(t *testing.T) storedEstate {
	e, file := r.team(t)
	var replica *sim.Elsewhere
	if e.Store.Replica != nil {
		replica = &sim.Elsewhere{Region: e.Store.Replica.Region, Buckets: []string{e.Store.Replica.Bucket}}
	}

	simulated, err := sim.Start(sim.Options{Listen: "127.0.0.1:0", Dir: t.TempDir(), Speed: 1, Elsewhere: replica,
		Access: sim.Access{AccessKey: sim.AccessKey, SecretKey: "6a1b1b7e-0000-4000-8000-000000000001",
			Project: e.Scaleway.Project, Region: "fr-par", Zone: "fr-par-1"}})
	check(t, err)
	t.Cleanup(func() { check(t, simulated.Close()) })
	vars := map[string]string{"HOME": t.TempDir()}
	for _, pair := range simulated.Access.Environ() {
		name, value, _ := strings.Cut(pair, "=")
		vars[name] = value
	}
	vars["SCW_API_URL"] = r.replayListings(t, simulated.Access.URL)
	s := session.New(e, session.Config{Path: r.stored + "env", Writes: true, Notice: func(text string) { t.Log(text) },
		LookupEnv: func(name string) (string, bool) {
			value, is := vars[name]
			return value, is
		}})
	t.Cleanup(func() { check(t, s.Close()) })
	bundle, err := file.Load(vault.Keys{IdentityFile: r.stored + identity}, r.at)
	check(t, err)
	s.Use(bundle)

	kept, err := s.Store()
	check(t, err)
	check(t, kept.Ensure(t.Context()))
	storage, _, err := objects.New(s.API())
	check(t, err)
	bucket := rawBucket{storage, kept.Name}
	bucket.fill(t, "", r.stored+"bucket")
	if slices.Contains(withSeals, r) {
		for key := range linesOf(t, r.stored+"seals.txt") {
			bucket.seal(t, key)
		}
	}

	if replica != nil {
		elsewhere, err := objects.NewReplica(s.API())
		check(t, err)
		rawBucket{elsewhere, e.Store.Replica.Bucket}.fill(t, "bastide-kept-fe596db9/", r.stored+"replica")
	}

	return storedEstate{s, bucket}
}

// replayListings returns the address of an API that lists the stored snapshots and backups, with their old IDs.
func (r release) replayListings(t *testing.T, api string) string {
	target, err := url.Parse(api)
	check(t, err)
	routes := http.NewServeMux()
	routes.Handle("/", httputil.NewSingleHostReverseProxy(target))
	for path, file := range map[string]string{
		"/block/v1/zones/fr-par-1/snapshots": "snapshots.json",
		"/rdb/v1/regions/fr-par/backups":     "backups.json",
	} {
		routes.HandleFunc("GET "+path, func(w http.ResponseWriter, call *http.Request) { http.ServeFile(w, call, r.stored+"cloud/"+file) })
	}
	server := httptest.NewServer(routes)
	t.Cleanup(server.Close)
	return server.URL
}

// rawBucket writes objects without today's package store.
type rawBucket struct {
	*objects.Storage
	name string
}

// fill uploads a folder. An underscore in a file's name stands for a colon, which some systems do not allow there.
func (b rawBucket) fill(t *testing.T, prefix, folder string) {
	check(t, fs.WalkDir(os.DirFS(folder), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		put := b.put
		if strings.HasSuffix(name, ".snap.zst.age") {
			put = b.putAsPart
		}
		put(t, prefix+strings.ReplaceAll(name, "_", ":"), read(t, folder+"/"+name))
		return nil
	}))
}

func (b rawBucket) put(t *testing.T, key string, body []byte) {
	digest := map[string]string{"Bastide-Sha256": fmt.Sprintf("%x", sha256.Sum256(body))}
	_, err := b.Client.PutObject(t.Context(), b.name, key, bytes.NewReader(body), int64(len(body)), "", "",
		minio.PutObjectOptions{UserMetadata: digest})
	check(t, err)
}

// seal leaves a delete marker.
func (b rawBucket) seal(t *testing.T, key string) {
	b.put(t, key, []byte("{}\n"))
	check(t, b.Client.RemoveObject(t.Context(), b.name, key, minio.RemoveObjectOptions{}))
}

// putAsPart gives a snapshot of etcd the ETag that its proof names.
func (b rawBucket) putAsPart(t *testing.T, key string, body []byte) {
	ctx := t.Context()
	upload, err := b.Client.NewMultipartUpload(ctx, b.name, key, minio.PutObjectOptions{})
	check(t, err)
	part, err := b.Client.PutObjectPart(ctx, b.name, key, upload, 1, bytes.NewReader(body), int64(len(body)), minio.PutObjectPartOptions{})
	check(t, err)
	_, err = b.Client.CompleteMultipartUpload(ctx, b.name, key, upload, []minio.CompletePart{{PartNumber: 1, ETag: part.ETag}},
		minio.PutObjectOptions{})
	check(t, err)
}
