//go:build soak

package podimage

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/scaleway/api"

	oci "github.com/opencontainers/image-spec/specs-go/v1"
)

// TestRealRegistry pushes to Distribution with token authentication over TLS, and pulls with skopeo.
func TestRealRegistry(t *testing.T) {
	for name, play := range map[string]func(*testing.T, *distribution){
		"skopeo pulls the binary":       skopeoPullsTheBinary,
		"a second push uploads nothing": aSecondPushUploadsNothing,
		"a deleted image is restored":   aDeletedImageIsRestored,
		"an upload begins again":        aRealUploadBeginsAgain,
		"keys without rights":           keysWithoutRights,
	} {
		t.Run(name, func(t *testing.T) { play(t, startDistribution(t)) })
	}
}

func skopeoPullsTheBinary(t *testing.T, d *distribution) {
	self, err := os.Executable() // a real Go program of many megabytes
	check(t, err)
	digest, err := d.as(t, pushKey).Push(t.Context(), self, runtime.GOARCH, nil)
	check(t, err)
	check(t, d.as(t, pullKey).Pull(t.Context(), digest))

	var listed struct{ Tags []string }
	check(t, json.Unmarshal(d.skopeo(t, pullKey, "list-tags", d.repository()), &listed))
	tag := runtime.GOARCH + "-" + strings.TrimPrefix(digest, "sha256:")[:16]
	if !slices.Equal(listed.Tags, []string{tag}) {
		t.Errorf("the tags are %q, want %s", listed.Tags, tag)
	}

	var tagged struct{ Digest, Os, Architecture string }
	check(t, json.Unmarshal(d.skopeo(t, pullKey, "inspect", d.repository()+":"+tag), &tagged))
	if tagged.Digest != digest || tagged.Os != "linux" || tagged.Architecture != runtime.GOARCH {
		t.Errorf("the tag names %+v, want %s", tagged, digest)
	}

	if !bytes.Equal(pulledBinary(t, d, digest), read(t, self)) {
		t.Error("the layer contains another file than the binary")
	}
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	check(t, err)
	return data
}

// pulledBinary pulls an image with skopeo and the pull-only key, and returns the only file of its only layer.
func pulledBinary(t *testing.T, d *distribution, digest string) []byte {
	t.Helper()
	dir := t.TempDir()
	d.skopeo(t, pullKey, "copy", d.repository()+"@"+digest, "dir:"+dir)

	var manifest oci.Manifest
	raw := read(t, filepath.Join(dir, "manifest.json"))
	check(t, json.Unmarshal(raw, &manifest))
	if fmt.Sprintf("sha256:%x", sha256.Sum256(raw)) != digest || len(manifest.Layers) != 1 {
		t.Fatalf("the manifest of %s is %s", digest, raw)
	}

	zip, err := gzip.NewReader(bytes.NewReader(read(t, filepath.Join(dir, manifest.Layers[0].Digest.Encoded()))))
	check(t, err)
	layer := tar.NewReader(zip)
	header, err := layer.Next()
	check(t, err)
	binary, err := io.ReadAll(layer)
	check(t, err)

	if _, err := layer.Next(); !errors.Is(err, io.EOF) || header.Name != "bastide" || header.Mode != 0o755 {
		t.Errorf("the layer begins with %+v, and then: %v", header, err)
	}
	return binary
}

func aSecondPushUploadsNothing(t *testing.T, d *distribution) {
	uploads := 0
	counting := altering(func(req *http.Request) {
		if req.Method == http.MethodPost {
			uploads++
		}
	})

	binary := someBinary(t, 0)
	first, err := d.as(t, pushKey, counting).Push(t.Context(), binary, "amd64", nil)
	check(t, err)
	second, err := d.as(t, pushKey, counting).Push(t.Context(), binary, "amd64", nil)
	check(t, err)

	if first != second || uploads != 2 {
		t.Errorf("two blobs took %d uploads, and gave %s and %s", uploads, first, second)
	}
}

// aDeletedImageIsRestored deletes with skopeo, because Prune calls only Scaleway's API.
func aDeletedImageIsRestored(t *testing.T, d *distribution) {
	r := d.as(t, pushKey)
	absent := "sha256:" + strings.Repeat("0", 64)
	wantImage(t, r, absent, false) // the repository does not exist yet

	binary := someBinary(t, 0)
	digest, err := r.Push(t.Context(), binary, "amd64", nil)
	check(t, err)
	wantImage(t, r, absent, false)
	wantImage(t, d.as(t, pullKey, api.ReadOnly()), digest, true)

	d.skopeo(t, deleteKey, "delete", d.repository()+"@"+digest)
	wantImage(t, r, digest, false)
	wantError(t, r.Pull(t.Context(), digest), outcome.Failed, "not found")

	_, err = r.Push(t.Context(), binary, "amd64", nil)
	check(t, err)
	if !bytes.Equal(pulledBinary(t, d, digest), read(t, binary)) {
		t.Error("the restored image contains another binary")
	}
}

func aRealUploadBeginsAgain(t *testing.T, d *distribution) {
	expired, err := d.tokens.sign(actionsOfKey[pushKey], time.Now().Add(-time.Hour))
	check(t, err)
	expire := func(req *http.Request) { req.Header.Set("Authorization", "Bearer "+expired) }
	troubles := []func(*http.Request){cut, expire}
	r := d.as(t, pushKey, altering(func(req *http.Request) {
		if req.ContentLength > binarySize && len(troubles) > 0 {
			troubles[0](req)
			troubles = troubles[1:]
		}
	}))

	binary := someBinary(t, 0)
	digest, err := r.Push(t.Context(), binary, "amd64", nil)
	check(t, err)
	if len(troubles) > 0 || !bytes.Equal(pulledBinary(t, d, digest), read(t, binary)) {
		t.Errorf("the image contains another binary, or %d troubles did not happen", len(troubles))
	}
}

func keysWithoutRights(t *testing.T, d *distribution) {
	digest, err := d.as(t, pushKey).Push(t.Context(), someBinary(t, 0), "amd64", nil)
	check(t, err)

	for _, key := range []string{pullKey, idleKey, unknownKey} {
		for _, seed := range []byte{0, 1} { // with blobs that the registry has, and with new ones
			_, err := d.as(t, key).Push(t.Context(), someBinary(t, seed), "amd64", nil)
			wantDenied(t, err, outcome.Failed, "ContainerRegistryFullAccess")
		}
	}

	for _, key := range []string{idleKey, unknownKey} {
		_, err := d.as(t, key).Has(t.Context(), digest)
		wantDenied(t, err, outcome.Unknown, "ContainerRegistryReadOnly")
		wantDenied(t, d.as(t, key).Pull(t.Context(), digest), outcome.Failed, "ContainerRegistryReadOnly")
	}
}
