package podimage

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"testing"
	"time"
)

func TestImageDependsOnlyOnTheBinary(t *testing.T) {
	packed, err := pack(write(t, t.TempDir()+"/one", []byte("code")), "arm64")
	check(t, err)
	other := write(t, t.TempDir()+"/other", []byte("code"))
	check(t, os.Chtimes(other, time.Time{}, time.Unix(1e9, 0)))
	if again, err := pack(other, "arm64"); !bytes.Equal(again.manifest.data, packed.manifest.data) {
		t.Errorf("the same binary gives another manifest: %v", err)
	}
	zip, err := gzip.NewReader(bytes.NewReader(packed.layer.data))
	check(t, err)
	layer, err := io.ReadAll(zip)
	check(t, err)
	if h, err := tar.NewReader(bytes.NewReader(layer)).Next(); err != nil || h.Name != "bastide" || h.Mode != 0o755 || h.Size != 4 {
		t.Errorf("the layer has %+v: %v", h, err)
	}
	want := fmt.Sprintf(`{"architecture":"arm64","os":"linux","config":{"User":"1000:1000","Entrypoint":["/bastide"]},`+
		`"rootfs":{"type":"layers","diff_ids":["sha256:%x"]}}`, sha256.Sum256(layer))
	if string(packed.config.data) != want {
		t.Errorf("the configuration is %s", packed.config.data)
	}
}
