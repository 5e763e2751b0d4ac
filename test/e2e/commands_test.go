package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"filippo.io/age"
	"github.com/rogpeppe/go-internal/testscript"

	"bastide/internal/sim"
	"bastide/internal/sim/metal"
)

// commands are what scripts can say besides running programs.
var commands = map[string]func(ts *testscript.TestScript, neg bool, args []string){
	"call":      call,
	"code":      code,
	"enter":     enter,
	"kept":      kept,
	"recipient": recipient,
	"page":      playPage,
	"picture":   picture,
	"shut":      shut,
	"terminal":  terminal,
	"screen":    screen,
	"region":    region,
	"mirror":    mirror,
	"mask":      mask,
	"stage":     stage,
	"ends":      ends,
	"calls":     calls,
	"writes":    writeLog,
	"tries":     tries,
	"happened":  happened,
	"receiver":  receiver,
	"admission": admissionWebhook,
	"webhook":   webhook,
	"released":  released,
	"outdated":  outdated,
	"remedy":    remedy,
	"follows":   follows,
	"resolves":  resolves,
	"served":    served,
	"rights":    rights,
	"provider":  provider,
	"leave":     leave,
	"volume":    volume,
	"argo":      argo,

	"repository":    gitRepository,
	"talos-secrets": talosSecrets,
}

// get is a program of the scripts: an HTTPS client that knows nothing but its
// environment. It prints the answer's status and body.
func get(url string) int {
	req, err := http.NewRequest(http.MethodGet, url, nil)
	if err != nil {
		panic(err)
	}
	req.Header.Set("X-Auth-Token", os.Getenv("SCW_SECRET_KEY"))
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	fmt.Println(resp.StatusCode, strings.ReplaceAll(string(body), "\n", " "))
	if err != nil {
		return 1
	}
	return 0
}

// code runs a program and checks its exit code, which exec cannot.
func code(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: code N PROGRAM ARGS...")
	}
	err := observed(ts, args[1:])
	got := 0
	var failed *exec.ExitError
	if errors.As(err, &failed) {
		got = failed.ExitCode()
	} else {
		ts.Check(err)
	}
	if fmt.Sprint(got) != args[0] {
		ts.Fatalf("want exit code %s, got %d", args[0], got)
	}
}

// region waits for the simulated region in a folder and points the script's
// clients at it, as eval "$(bastide sim env)" does in a shell. The region is
// stopped when the script ends.
func region(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: region DIR")
	}
	dir := ts.MkAbs(args[0])
	deadline := time.Now().Add(time.Minute)
	for {
		access, err := sim.ReadAccess(dir)
		if err == nil && access.Alive() {
			for _, kv := range access.Environ() {
				k, v, _ := strings.Cut(kv, "=")
				ts.Setenv(k, v)
			}
			ts.Setenv("REGION_DIR", dir)
			ts.Defer(func() { stop(access) })
			return
		}
		if time.Now().After(deadline) {
			ts.Fatalf("no region came up in %s", dir)
		}
		time.Sleep(20 * time.Millisecond) // another process's file: there is no event to await
	}
}

// enter sets the exports of a rehearsal that was kept.
func enter(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: enter DIR")
	}
	for _, line := range strings.Split(ts.ReadFile(filepath.Join(args[0], "env.sh")), "\n") {
		if k, v, ok := strings.Cut(strings.TrimPrefix(line, "export "), "="); ok {
			ts.Setenv(k, strings.Trim(v, "'"))
		}
	}
	access, err := sim.ReadAccess(ts.MkAbs(filepath.Join(args[0], "region")))
	ts.Check(err)
	ts.Defer(func() { stop(access) })
}

// kept stops the region of a kept rehearsal when the script ends. It sets no variable.
func kept(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: kept DIR")
	}
	region := ts.MkAbs(filepath.Join(args[0], "region"))
	ts.Defer(func() { stopRegionIn(region) })
}

// call sends a file to the region's API or to its own pages, like curl: a manual change,
// or a fault script. {NAME} in the path is replaced by that file's content.
func call(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 || len(args) > 3 {
		ts.Fatalf("usage: call METHOD PATH [FILE]")
	}
	var body string
	if len(args) == 3 {
		body = ts.ReadFile(args[2])
	}
	path := regexp.MustCompile(`\{(\w+)\}`).ReplaceAllStringFunc(args[1], func(name string) string {
		return strings.TrimSpace(ts.ReadFile(strings.Trim(name, "{}")))
	})
	req, err := http.NewRequest(args[0], ts.Getenv("SCW_API_URL")+path, strings.NewReader(body))
	ts.Check(err)
	req.Header.Set("X-Auth-Token", ts.Getenv("SCW_SECRET_KEY"))
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	ts.Check(err)
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode >= 300 {
		text, _ := io.ReadAll(resp.Body)
		ts.Fatalf("%s %s: %s: %s", args[0], args[1], resp.Status, text)
	}
}

// shut waits until the bastion at an address refuses everybody. A change of its ranges
// takes a moment.
func shut(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: shut FILE-WITH-ADDRESS")
	}
	address := net.JoinHostPort(strings.TrimSpace(ts.ReadFile(args[0])), "61000")
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
		c, err := dialPublic(context.Background(), ts.Getenv(sim.NetworkVariable), address)
		if err != nil {
			return
		}
		n, _ := c.Read(make([]byte, 4)) // an open bastion greets first
		_ = c.Close()
		if n == 0 {
			return
		}
	}
	ts.Fatalf("the bastion at %s stays open", address)
}

// dialPublic connects to a public address of a region as the admin. network is empty with simulated nodes.
func dialPublic(ctx context.Context, network, address string) (net.Conn, error) {
	if network == "" {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	return metal.Dial(ctx, network, netip.Addr{}, netip.MustParseAddrPort(address))
}

// recipient makes the holder of an age identity the only recipient of an
// estate's bundle.
func recipient(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: recipient IDENTITY ESTATE")
	}
	identity, err := age.ParseX25519Identity(strings.TrimSpace(ts.ReadFile(args[0])))
	ts.Check(err)
	text := regexp.MustCompile(`age1[0-9a-z]+`).ReplaceAllString(ts.ReadFile(args[1]), identity.Recipient().String())
	ts.Check(os.WriteFile(ts.MkAbs(args[1]), []byte(text), 0o600))
}

// stopRegionIn stops the region of a folder, if one runs there.
func stopRegionIn(dir string) {
	if access, err := sim.ReadAccess(dir); err == nil && access.Alive() {
		stop(access)
	}
}

func stop(a sim.Access) {
	if p, err := os.FindProcess(a.PID); err == nil {
		_ = p.Signal(os.Interrupt)
	}
	for a.Alive() {
		time.Sleep(20 * time.Millisecond) // it is not always our child, so there is nothing to wait on
	}
}

// mask replaces what differs from run to run in a file, so that it can be
// compared with cmp: the script's folder, IDs, fingerprints, times.
func mask(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: mask FILE TEXT...")
	}
	file := ts.MkAbs(args[0])
	text := ts.ReadFile(args[0])
	for _, a := range args[1:] {
		text = strings.ReplaceAll(text, a, "MASKED")
	}
	ts.Check(os.WriteFile(filepath.Clean(file), []byte(text), 0o600))
}
