//go:build cluster || soak

package factory_test

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Other programs can read the images.
func TestServedImagesAreGood(t *testing.T) {
	s := start(t)
	for format, check := range map[string][]string{
		"qcow2": {"qemu-img", "check"}, "raw.zst": {"zstd", "-qt"},
	} {
		t.Run(format, func(t *testing.T) {
			resp, err := http.Get(s.url + "/image/" + plain + "/v1.13.5/scaleway-amd64." + format)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = resp.Body.Close() }()
			name := filepath.Join(t.TempDir(), "image."+format)
			f, err := os.Create(name)
			if err != nil {
				t.Fatal(err)
			}
			n, err := io.Copy(f, resp.Body)
			if err != nil || n != resp.ContentLength {
				t.Fatalf("%d of %d bytes: %v", n, resp.ContentLength, err)
			}
			if err := f.Close(); err != nil {
				t.Fatal(err)
			}
			if out, err := exec.CommandContext(t.Context(), check[0], append(check[1:], name)...).CombinedOutput(); err != nil {
				t.Errorf("%v: %s", err, out)
			}
		})
	}
}
