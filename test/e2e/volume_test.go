package e2e

import (
	"io"
	"net/http"
	"path"

	"github.com/rogpeppe/go-internal/testscript"
)

// volume writes a file into the simulated volume of a claim in $ENV, or prints what that volume has.
func volume(ts *testscript.TestScript, neg bool, args []string) {
	switch {
	case !neg && len(args) == 4 && args[0] == "write":
		call(ts, false, []string{http.MethodPut, contentPath(ts, args[1], args[2]), args[3]})
	case !neg && len(args) == 3 && args[0] == "read":
		resp, err := http.Get(ts.Getenv("SCW_API_URL") + contentPath(ts, args[1], args[2]))
		ts.Check(err)
		defer func() { _ = resp.Body.Close() }()
		_, err = io.Copy(ts.Stdout(), resp.Body)
		ts.Check(err)
		if resp.StatusCode != http.StatusOK {
			ts.Fatalf("the volume of %s: %s", args[2], resp.Status)
		}
	default:
		ts.Fatalf("usage: volume write NAMESPACE CLAIM FILE, or volume read NAMESPACE CLAIM")
	}
}

// contentPath is the region's page for the volume that a claim is bound to.
func contentPath(ts *testscript.TestScript, namespace, claim string) string {
	field := func(kind, name, field string) string {
		ts.Check(ts.Exec("bastide", "door", ts.Getenv("ENV"), "--",
			"kubectl", "get", "--namespace", namespace, kind, name, "--output", "jsonpath={"+field+"}"))
		value := ts.ReadFile("stdout")
		if value == "" {
			ts.Fatalf("%s %s has no %s", kind, name, field)
		}
		return value
	}
	handle := field("pv", field("pvc", claim, ".spec.volumeName"), ".spec.csi.volumeHandle")
	return "/sim/volumes/" + path.Base(handle) + "/content"
}
