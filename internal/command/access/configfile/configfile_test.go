package configfile

import (
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func authority(name string) string {
	return base64.StdEncoding.EncodeToString(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: []byte(name)}))
}

// formats have a cluster's name, its address, its authority and a key.
var formats = []struct {
	merge Merge
	text  string
}{
	{Kubeconfig, `kind: Config
apiVersion: v1
current-context: admin@%[1]s
clusters: [{name: %[1]s, cluster: {server: %[2]s, certificate-authority-data: %[3]s}}]
contexts: [{name: admin@%[1]s, context: {cluster: %[1]s, user: admin@%[1]s}}]
users: [{name: admin@%[1]s, user: {client-key-data: %[4]s}}]`},
	{Talosconfig, "context: %[1]s\ncontexts: {%[1]s: {endpoints: [%[2]s], ca: %[3]s, key: %[4]s}}"},
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestOnlyTheEstatesOwnEntriesAreReplaced(t *testing.T) {
	for _, format := range formats {
		for name, c := range map[string]struct {
			cluster, address, authority string
			others                      int
			context                     string
		}{
			"another cluster": {"other", "there", "theirs", 1, "shop"},
			"a namesake":      {"shop", "there", "theirs", 1, "shop-1"},
			"a new address":   {"shop", "there", "ours", 0, "shop"},
			"a new authority": {"shop", "here", "theirs", 0, "shop"},
		} {
			path := filepath.Join(t.TempDir(), "config")
			must(t, os.WriteFile(path, fmt.Appendf(nil, format.text, c.cluster, c.address, authority(c.authority), "OLDK"), 0o644))
			must(t, os.Symlink(path, path+".link"))

			for _, key := range []string{"NEWK", "NEXT"} {
				got, err := Write(path+".link", fmt.Appendf(nil, format.text, "shop", "here", authority("ours"), key), format.merge)
				must(t, err)
				text, err := os.ReadFile(path)
				must(t, err)

				keys := strings.Count(string(text), "OLDK") == c.others && strings.Contains(string(text), key)
				current := strings.HasSuffix(got.Context, c.context) && strings.Contains(string(text), "context: "+got.Context+"\n")
				if !keys || !current || got.Others != c.others {
					t.Errorf("%s: %d others in\n%s", name, got.Others, text)
				}
			}
		}
	}
}

func TestAnAddressIdentifiesNoClusterAmongSeveral(t *testing.T) {
	for _, format := range formats {
		path := filepath.Join(t.TempDir(), "config")
		for i, name := range []string{"other", "shop", "shop"} {
			got, err := Write(path, fmt.Appendf(nil, format.text, name, "here", authority(fmt.Sprint(i)), "NEWK"), format.merge)
			if err != nil || got.Others != i {
				t.Errorf("%v in\n%s", err, got.Text)
			}
		}
	}
}

func TestAnotherKindOfFileStays(t *testing.T) {
	for i, format := range formats {
		otherFormat := fmt.Sprintf(formats[1-i].text, "a", "b", authority("c"), "CANARY==")
		for _, text := range []string{"AGE-SECRET-KEY-CANARY", "password: CANARY", "# CANARY", "contexts: [CANARY", otherFormat} {
			path := filepath.Join(t.TempDir(), "file")
			must(t, os.WriteFile(path, []byte(text), 0o600))

			_, refusal := Write(path, fmt.Appendf(nil, format.text, "shop", "here", authority("ours"), "NEWK"), format.merge)
			after, err := os.ReadFile(path)
			must(t, err)
			if refusal == nil || strings.Contains(refusal.Error(), "CANARY") || string(after) != text {
				t.Errorf("%q became %q: %v", text, after, refusal)
			}
		}
	}
}

// The new file replaces the old one, only its owner can read it, and no temporary file is left,
// even after a failure.
func TestReplaceFile(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "kubeconfig")
	if err := os.WriteFile(file, []byte("old"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := replace(file, []byte("new")); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(file)
	info, statErr := os.Stat(file)
	if err != nil || statErr != nil || string(text) != "new" || info.Mode().Perm() != 0o600 {
		t.Errorf("%q, mode %v, %v, %v", text, info.Mode(), err, statErr)
	}
	taken := filepath.Join(dir, "folder")
	if err := os.MkdirAll(filepath.Join(taken, "full"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := replace(taken, []byte("new")); err == nil {
		t.Error("a folder was replaced")
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 2 {
		t.Errorf("%v is left, %v", left, err)
	}
}

func TestConcatenatedFilesAreNotMerged(t *testing.T) {
	for _, format := range formats {
		first := fmt.Sprintf(format.text, "first", "here", authority("a"), "OLDK")
		second := fmt.Sprintf(format.text, "second", "there", authority("b"), "OLDK")
		for text, refused := range map[string]bool{first + "\n" + second: true, first + "\n---\n" + second: true, "---\n" + first + "\n---\n": false} {
			path := filepath.Join(t.TempDir(), "config")
			must(t, os.WriteFile(path, []byte(text), 0o600))

			_, refusal := Write(path, []byte(second), format.merge)
			after, err := os.ReadFile(path)
			must(t, err)
			if (refusal != nil) != refused || (string(after) == text) != refused {
				t.Errorf("%q became %q: %v", text, after, refusal)
			}
		}
	}
}

func TestAListIsNotAPath(t *testing.T) {
	for given, refused := range map[string]bool{"/a/config:/b/config": true, "config:~/config": true, "config-12:30": false} {
		path, err := Absolute(given)
		if (err != nil) != refused || filepath.IsAbs(path) == refused {
			t.Errorf("%s became %q: %v", given, path, err)
		}
	}
}
