package snapshot

import (
	"bytes"
	"fmt"
	"io"
	"testing"
	"time"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

func TestRewriteChangesAndDropsOnlyObjectsOfItsFolders(t *testing.T) {
	t.Parallel()
	keys := Keys{Secretbox: bytes.Repeat([]byte{1}, 32)}
	c, stop := run(t, t.TempDir())
	defer stop()
	put(t, c, secretsFolder+"shop/a", keys.sealed(t, storedSecret(t, "Secret", "old")))
	put(t, c, secretsFolder+"shop/b", storedSecret(t, "Secret", "drop"))
	put(t, c, secretsFolder+"shop2/a", storedSecret(t, "Secret", "old"))
	f := snapshotOf(t, c)
	must(t, keys.Mark(f, "kube-system", "mark", map[string]string{"snapshot": "1"}, time.Now()))
	must(t, keys.Rewrite(f, []string{"secrets/shop"}, func(o runtime.Object) bool {
		data := o.(*core.Secret).Data
		keep := string(data["key"]) != "drop"
		data["key"] = []byte("rewritten")
		return keep
	}))

	_, err := Inspect(f)
	must(t, err)
	objects, _, err := Objects(f, keys, func(string) bool { return true })
	must(t, err)
	have := ""
	for _, o := range objects {
		have += fmt.Sprint(o.Object["data"])
	}
	if want := "map[snapshot:1]map[key:cmV3cml0dGVu]map[key:b2xk]"; have != want {
		t.Errorf("have %s, want %s", have, want)
	}
	raw, err := io.ReadAll(io.NewSectionReader(f, 0, 1<<62))
	must(t, err)
	if bytes.Contains(raw, []byte("rewritten")) {
		t.Error("an encrypted object was written in plain text")
	}
}
