package ui

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Commands in messages can be pasted, because they name the environment.
func TestMessagesNameTheEnvironment(t *testing.T) {
	const folder, env = `-envs/a "b" $1's`, `'./-envs/a "b" $1'\''s'`
	for _, inJSON := range []bool{false, true} {
		var out, err strings.Builder
		p := New(Options{Out: &out, Err: &err, JSON: inJSON, Environment: folder})
		p.Error(outcome.Refuse("there is no bundle", "ENV is a word", "run `bastide secrets import ENV FILE` or bastide up ENV"), "")
		p.Notice("see bastide image prune ENV")
		p.Notice(fmt.Sprintf("then run `%s` again", advice.Up()))
		p.Notice(fmt.Sprintf("then run `%s` again", advice.Bastide("upgrade", advice.Env)))
		p.Notice(fmt.Sprintf("run `%s` or `%s`", advice.Talosctl("-n", "172.16.0.4", "dmesg"), advice.Kubectl("get", "nodes")))
		p.Notice("run `kubectl kustomize apps`")
		if !strings.Contains(err.String(), "run `kubectl kustomize apps`") {
			t.Errorf("Kustomize needs no door: %s", err.String())
		}
		want := "run `bastide secrets import " + env + " FILE` or bastide up " + env
		if !strings.Contains(err.String(), want+"\n") || !strings.Contains(err.String(), "bastide image prune "+env) || !strings.Contains(err.String(), "`bastide up "+env+"` again") || !strings.Contains(err.String(), "`bastide upgrade "+env+"` again") || !strings.Contains(err.String(), "ENV is a word") {
			t.Errorf("JSON %v: %s", inJSON, err.String())
		}
		inside := "run `bastide talosctl " + env + " -n 172.16.0.4 dmesg` or `bastide kubectl " + env + " get nodes`"
		if !strings.Contains(err.String(), inside) {
			t.Errorf("JSON %v: %s lacks %s", inJSON, err.String(), inside)
		}
		if !inJSON {
			continue
		}
		var d ErrorDocument
		if e := json.Unmarshal([]byte(out.String()), &d); e != nil || d.Errors[0].Do != want {
			t.Errorf("%v: %s", e, out.String())
		}
	}
}
