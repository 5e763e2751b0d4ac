package e2e

import (
	"encoding/pem"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"
)

const (
	gitFolder       = "platform"
	gitCertificates = "git-certificates" // each is named after its host
)

// gitRepository makes a git repository of the script's folder platform.
//
//	repository serve          serves it over HTTPS at $REPOSITORY, and writes that address into its files
//	repository push SUBJECT   commits the folder as it is, and tells nobody
func gitRepository(ts *testscript.TestScript, neg bool, args []string) {
	switch {
	case !neg && len(args) == 1 && args[0] == "serve":
		serveRepository(ts)
	case !neg && len(args) == 2 && args[0] == "push":
		pushRepository(ts, args[1])
	default:
		ts.Fatalf("usage: repository serve, or repository push SUBJECT")
	}
}

func serveRepository(ts *testscript.TestScript) {
	git, err := exec.LookPath("git")
	ts.Check(err)
	server := httptest.NewTLSServer(&cgi.Handler{Path: git, Args: []string{"http-backend"},
		Env: []string{"GIT_PROJECT_ROOT=" + ts.MkAbs("."), "GIT_HTTP_EXPORT_ALL=1"}})
	ts.Defer(server.Close)
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	ts.Check(os.Mkdir(ts.MkAbs(gitCertificates), 0o700))
	ts.Check(os.WriteFile(ts.MkAbs(gitCertificates+"/127.0.0.1"), certificate, 0o600))

	address := server.URL + "/" + gitFolder
	ts.Setenv("REPOSITORY", address)
	ts.Check(ts.Exec("find", gitFolder, "-type", "f", "-exec", "sed", "-i", `s|\$REPOSITORY|`+address+"|", "{}", "+"))
	inRepository(ts, "init", "--quiet", "--initial-branch", "main")
	pushRepository(ts, "Begin")
}

// pushRepository sets $COMMIT.
func pushRepository(ts *testscript.TestScript, subject string) {
	inRepository(ts, "add", "--all")
	inRepository(ts, "-c", "user.name=Ada", "-c", "user.email=ada@example.org", "commit", "--quiet", "--message", subject)
	ts.Setenv("COMMIT", inRepository(ts, "rev-parse", "HEAD"))
}

func inRepository(ts *testscript.TestScript, args ...string) string {
	ts.Check(ts.Exec("git", append([]string{"-C", gitFolder}, args...)...))
	return strings.TrimSpace(ts.ReadFile("stdout"))
}
