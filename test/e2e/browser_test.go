//go:build soak

package e2e

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

var screenshots = flag.String("screenshots", "", "folder for pictures and PDF files of the report pages")

// browser is headless Chromium. The test speaks its DevTools protocol over two pipes, which needs
// no library. Each message in the console and each request for more than the page fails the test.
type browser struct {
	t       *testing.T
	to      *os.File
	from    *bufio.Reader
	calls   int
	session string
	page    string
}

type fields = map[string]any

func newBrowser(t *testing.T) *browser {
	t.Helper()
	installed(t, "chromium")
	itsIn, to, err := os.Pipe()
	succeeds(t, err)
	from, itsOut, err := os.Pipe()
	succeeds(t, err)
	profile, err := os.MkdirTemp("", "bastide-chromium-")
	succeeds(t, err)
	cmd := exec.Command("chromium", "--headless", "--remote-debugging-pipe", "--disable-gpu", "--disable-quic", "--no-first-run",
		"--disable-background-networking", "--disable-component-update", "--disable-sync", "--disable-dev-shm-usage", "--disable-extensions",
		"--host-resolver-rules=MAP * ~NOTFOUND", "--no-proxy-server", "--no-startup-window", "--user-data-dir="+profile)
	if os.Geteuid() == 0 { // it does not start as root otherwise
		cmd.Args = append(cmd.Args, "--no-sandbox")
	}
	cmd.Env = append(os.Environ(), "TMPDIR="+profile)
	cmd.ExtraFiles, cmd.SysProcAttr = []*os.File{itsIn, itsOut}, &syscall.SysProcAttr{Setpgid: true}
	succeeds(t, cmd.Start())
	_, _ = itsIn.Close(), itsOut.Close()
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_, _, _, _ = cmd.Wait(), to.Close(), from.Close(), os.RemoveAll(profile)
	})
	b := &browser{t: t, to: to, from: bufio.NewReader(from)}
	tab := b.call("Target.createTarget", fields{"url": "about:blank"}).TargetID
	b.session = b.call("Target.attachToTarget", fields{"targetId": tab, "flatten": true}).SessionID
	for _, domain := range []string{"Page", "Runtime", "Log", "Network"} {
		b.call(domain+".enable", fields{})
	}
	b.call("Emulation.setFocusEmulationEnabled", fields{"enabled": true})
	b.width(1200)
	return b
}

func installed(t *testing.T, programs ...string) {
	t.Helper()
	for _, name := range programs {
		if _, err := exec.LookPath(name); err != nil {
			t.Skip(name + " is not installed")
		}
	}
}

// reply has the fields of all results that the tests use.
type reply struct {
	TargetID, SessionID string
	Data                []byte
	Result              struct{ Value any }
	ExceptionDetails    json.RawMessage
}

func (b *browser) call(method string, params fields) reply {
	b.t.Helper()
	b.calls++
	request := fields{"id": b.calls, "method": method, "params": params}
	if b.session != "" {
		request["sessionId"] = b.session
	}
	text, err := json.Marshal(request)
	succeeds(b.t, err)
	_, err = b.to.Write(append(text, 0))
	succeeds(b.t, err)
	for {
		text, err := b.from.ReadBytes(0)
		succeeds(b.t, err)
		var m struct {
			ID     int
			Method string
			Params struct{ Request struct{ URL string } }
			Result reply
			Error  json.RawMessage
		}
		succeeds(b.t, json.Unmarshal(text[:len(text)-1], &m))
		switch url := m.Params.Request.URL; {
		case m.Error != nil, m.Result.ExceptionDetails != nil:
			b.t.Fatalf("%s %v: %s", method, params, text)
		case m.Method == "Log.entryAdded", m.Method == "Runtime.consoleAPICalled", m.Method == "Runtime.exceptionThrown":
			b.t.Errorf("in the console: %s", text)
		case url != "" && url != "file://"+b.page && !strings.HasPrefix(url, "data:"):
			b.t.Errorf("the page asks for %s", url)
		case method == "Page.navigate" && m.Method == "Page.loadEventFired", method != "Page.navigate" && m.ID == b.calls:
			return m.Result
		}
	}
}

func (b *browser) open(file string) {
	b.value(`document.readyState == "complete" || new Promise(loaded => onload = () => setTimeout(loaded))`) // of the page before
	b.page = file
	b.call("Page.navigate", fields{"url": "file://" + file})
	b.value(`window.one = s => document.querySelector(s); window.shown = s => [...document.querySelectorAll(s)].filter(e => e.checkVisibility()); 0`)
}

func (b *browser) value(script string) any {
	b.t.Helper()
	return b.call("Runtime.evaluate", fields{"expression": script, "returnByValue": true, "awaitPromise": true}).Result.Value
}

func (b *browser) wants(script string, want any) {
	b.t.Helper()
	if got := b.value(script); fmt.Sprint(got) != fmt.Sprint(want) {
		b.t.Errorf("%s: %s is %v, want %v", filepath.Base(b.page), script, got, want)
	}
}

// shows checks the visible text of an element.
func (b *browser) shows(selector string, texts ...string) {
	b.t.Helper()
	got := fmt.Sprint(b.value(fmt.Sprintf("one(%q).innerText", selector)))
	for _, want := range texts {
		if !strings.Contains(got, want) {
			b.t.Errorf("%s: %s lacks %q:\n%.2000s", filepath.Base(b.page), selector, want, got)
		}
	}
}

func (b *browser) press(key string) {
	down := fields{"type": "keyDown", "key": key}
	switch key {
	case "Tab":
		down["windowsVirtualKeyCode"] = 9
	case "Enter":
		down["windowsVirtualKeyCode"], down["text"] = 13, "\r"
	}
	b.call("Input.dispatchKeyEvent", down)
}

// tabTo presses Tab until an element has the focus, and shows that.
func (b *browser) tabTo(selector string) {
	b.t.Helper()
	for range 40 {
		if b.press("Tab"); b.value(fmt.Sprintf("document.activeElement.matches(%q)", selector)) == true {
			b.wants("getComputedStyle(document.activeElement).outlineStyle", "solid")
			return
		}
	}
	b.t.Fatalf("Tab does not reach %s", selector)
}

func (b *browser) media(medium, scheme string) {
	b.call("Emulation.setEmulatedMedia", fields{"media": medium, "features": []fields{{"name": "prefers-color-scheme", "value": scheme}}})
}

func (b *browser) width(pixels int) {
	b.call("Emulation.setDeviceMetricsOverride", fields{"width": pixels, "height": 800, "deviceScaleFactor": 1, "mobile": false})
}

// keep saves what a method returns, if the user wants screenshots.
func (b *browser) keep(suffix, method string) {
	if *screenshots != "" {
		name := strings.TrimSuffix(filepath.Base(b.page), ".html") + suffix
		succeeds(b.t, os.WriteFile(filepath.Join(*screenshots, name), b.call(method, fields{"captureBeyondViewport": true}).Data, 0o600))
	}
}
