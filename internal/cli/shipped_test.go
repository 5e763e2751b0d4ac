package cli

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"bastide/internal/ui"
)

func shipped(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("../../examples/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestShippedFilesNameCommandsThatExist(t *testing.T) {
	line := regexp.MustCompile(`(?m)(?:ExecStart=/usr/bin/bastide|ci/bastide\.sh|command: bastide) (\w.*)$`)
	for _, name := range []string{"upkeep/bastide-maintain@.service", "upkeep/rules.yml", "ci/github-maintain.yml"} {
		found := line.FindAllStringSubmatch(shipped(t, name), -1)
		if found == nil {
			t.Errorf("%s has no command", name)
		}
		for _, m := range found {
			cmd, args, err := Commands().Find(strings.Fields(m[1]))
			if err == nil {
				err = cmd.ParseFlags(args)
			}
			if err == nil {
				err = cmd.ValidateArgs(cmd.Flags().Args())
			}
			if err != nil || cmd.HasSubCommands() {
				t.Errorf("%s: %s: %v", name, m[1], err)
			}
		}
	}
}

func TestShippedRulesNameMetricsThatExist(t *testing.T) {
	now := time.Now()
	families, err := prometheus.Gatherers{ui.RoundMetrics("x", now, now, 0), ui.Metrics(ui.Status{Estate: "x", Nodes: []ui.NodeItem{{}},
		Etcd: &ui.Etcd{Members: []ui.EtcdMember{{}}}, Backup: &ui.Backup{Newest: &now}, Expiries: []ui.Expiry{{}}}, now)}.Gather()
	if err != nil {
		t.Fatal(err)
	}
	labels := map[string][]string{}
	for _, f := range families {
		for _, l := range f.GetMetric()[0].GetLabel() {
			labels[f.GetName()] = append(labels[f.GetName()], l.GetName())
		}
	}
	metric := regexp.MustCompile(`bastide_\w+`)
	label := regexp.MustCompile(`\$labels\.(\w+)|\{(\w+)[=!]`)
	for _, rule := range strings.Split(shipped(t, "upkeep/rules.yml"), "- alert: ")[2:] { // the first is about up
		for _, name := range metric.FindAllString(rule, -1) {
			if labels[name] == nil {
				t.Errorf("there is no metric %s", name)
			}
			for _, m := range label.FindAllStringSubmatch(rule, -1) {
				if !slices.Contains(labels[name], m[1]+m[2]) {
					t.Errorf("%s has no label %s", name, m[1]+m[2])
				}
			}
		}
	}
}
