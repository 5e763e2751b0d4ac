package cli_test

import (
	"context"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"bastide/internal/outcome"
	"bastide/test/dataloss/estatetest"
)

// interruptAt runs a command, and interrupts it at the first change of a node or the cluster that matches.
func (l *live) interruptAt(change string, args ...string) string {
	l.Helper()
	ctx, cancel := context.WithCancel(l.Context())
	defer cancel()

	usual := l.Cluster.Change
	defer func() { l.Cluster.Change = usual }()
	l.Cluster.Change = func(what string, effect func()) error {
		effect()
		if strings.Contains(what, change) {
			cancel()
		}
		return nil
	}

	code, text := execute(ctx, l.T, args...)
	l.Cluster.HangUp()
	if code != outcome.Interrupted {
		l.Fatalf("bastide %s was not interrupted at %s: exit code %d:\n%s", strings.Join(args, " "), change, code, text)
	}
	return text
}

// printed returns the arguments of the first command of bastide that follows a text.
func (l *live) printed(after, output string) []string {
	l.Helper()
	found := regexp.MustCompile(regexp.QuoteMeta(after) + "bastide ([^`\n]+)").FindStringSubmatch(output)
	if found == nil {
		l.Fatalf("no command follows %q in:\n%s", after, output)
	}
	return strings.Fields(found[1])
}

func TestResumeCommandBeginsNoOtherRestore(t *testing.T) {
	for name, flags := range map[string][]string{"rescue": nil, "snapshot": {"--at", "latest"}, "point": {"--point", "latest"}} {
		t.Run(name, func(t *testing.T) {
			estatetest.Run(t, func(w *estatetest.World) {
				l := newLive(w)
				if flags == nil {
					w.Cluster.LoseEtcd()
				}

				first := append([]string{"restore", l.env, "--confirm", "staging"}, flags...)
				resume := l.printed("resume: ", l.interruptAt("Bootstrap", first...))
				w.Want("restore "+l.env+" --continue", strings.Join(resume, " "))
				l.want(outcome.Done, "staging is up", append(resume, "--yes")...)

				const written = "/api/v1/namespaces/default/configmaps"
				w.Kubernetes(http.MethodPost, written, `{"metadata": {"name": "meanwhile"}}`)
				l.want(outcome.Refused, "no restore of the cluster is unfinished", append(resume, "--yes")...)
				w.Want("meanwhile", w.Kubernetes(http.MethodGet, written, ""))
			}, estatetest.Backups)
		})
	}
}

func TestKeepDisksRefusesANodeThatAnswers(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		before := len(l.changes())

		for _, node := range []string{"staging-cp-1", "staging-web-1", "none"} {
			l.want(outcome.Refused, node+" is not one", "node", "replace", l.env, node, "--keep-disks", "--yes")
		}
		if changed := l.changes()[before:]; len(changed) > 0 {
			t.Errorf("the refused commands changed %v", changed)
		}
	})
}
