package observer

import "testing"

func TestOnlyTheSummaryAnnouncesAnEffect(t *testing.T) {
	site := Effect{Subject: "Deployment app/site", addOn: "app", node: "web-1", causes: []string{"Database app/main"}}
	for _, c := range []struct {
		what      Happening
		output    string
		announced bool
	}{
		{Replaced, "  Deployment app/site spec.template.spec.containers[0].image: 1 -> 2\nnothing reboots or restarts", false},
		{Replaced, "restarts:   pods of other, app\n", true},
		{Replaced, "restarts:   pods of app-2\n", false},
		{Replaced, "reboots:    web-1\n", true},
		{Replaced, "reboots:    web-10\n", false},
		{Replaced, "unknown:    whether an operator restarts or deletes something for\n            Database app/main\n", true},
		{Stopped, "restarts:   pods of app\n", false},
		{Stopped, "stops:      3 of 4 pods of Deployment app/site\n", true},
		{Deleted, "deletes:    12 objects of app\n", true},
		{Deleted, "deletes:    Deployment app/site-2\n", false},
		{Started, "runs the pre-upgrade hook Deployment app/site\n", false},
		{Readdressed, "restarts:   pods of app\n", false},
	} {
		site.What = c.what
		if got := summaryOf(c.output).announces(site); got != c.announced {
			t.Errorf("%s, and the plan says %q: announced is %t", site, c.output, got)
		}
	}
}
