package hooks

import (
	"fmt"
	"slices"

	"bastide/internal/addons/chart"
	"bastide/internal/addons/object"
	"bastide/internal/plan"
)

// Occasion says whether hooks run for an installation or for an upgrade.
type Occasion string

// The occasions.
const (
	Install Occasion = "install"
	Upgrade Occasion = "upgrade"
)

// Before is the event before the objects are applied.
func (o Occasion) Before() chart.Event { return chart.Event("pre-" + o) }

// After is the event when they are applied.
func (o Occasion) After() chart.Event { return chart.Event("post-" + o) }

// Finishing is the line of a plan if only the record of the hooks is left to do.
func (o Occasion) Finishing() plan.Line {
	return plan.Line{Text: "finishes the " + string(o) + " that a run has begun"}
}

// Progress is what an inventory knows of a chart's hooks. The inventories of bastide's first release have none.
type Progress struct {
	Release   string   `json:"release,omitempty"`   // digest of what the cluster has; empty while that changes
	Namespace string   `json:"namespace,omitempty"` // UID of the one in which the hooks ran
	AtRemoval []string `json:"atRemoval,omitempty"` // hooks that Helm would run when the chart has left the file

	Due    Occasion `json:"due,omitempty"`
	Toward string   `json:"toward,omitempty"` // digest of the rendering for which the hooks are due
	Run    string   `json:"run,omitempty"`    // a random text that marks the objects of this run's hooks
	Done   []string `json:"done,omitempty"`   // the events and the single hooks that have finished
}

// Name is how plans and Progress name a hook.
func Name(event chart.Event, h chart.Hook) string {
	return fmt.Sprintf("%s hook %s", event, object.RefOf(h.Object))
}

// Pending returns the hooks of an event that still have to run.
func (p Progress) Pending(c Chart, event chart.Event) []chart.Hook {
	if p.Due == "" || slices.Contains(p.Done, string(event)) {
		return nil
	}
	return slices.DeleteFunc(chart.At(c.Hooks, event), func(h chart.Hook) bool {
		return slices.Contains(p.Done, Name(event, h))
	})
}

// Lines returns the lines of a plan for the hooks that still have to run. If an event has Jobs or Pods, its other hook
// objects are listed only if they stay, and hold an application's data.
func (p Progress) Lines(c Chart) (out plan.Lines) {
	for _, event := range []chart.Event{p.Due.Before(), p.Due.After()} {
		hooks := p.Pending(c, event)
		if slices.ContainsFunc(hooks, func(h chart.Hook) bool { return RunsOnce(h.Object) }) {
			hooks = slices.DeleteFunc(hooks, func(h chart.Hook) bool {
				hasData := slices.Contains([]string{"ConfigMap", "Secret", "PersistentVolumeClaim"}, h.Object.GetKind())
				return !RunsOnce(h.Object) && (!c.IsApplication || !hasData || temporary(h.Object))
			})
		}
		for _, h := range hooks {
			line := plan.Line{Op: plan.HookRuns, Object: object.RefOf(h.Object).Planned(), Related: string(event)}
			if c.IsApplication && RunsOnce(h.Object) {
				line.Effects = plan.Runs
			}
			out.Add(line)
		}
		if len(hooks) == 0 && p.Due != "" && !slices.Contains(p.Done, string(event)) && len(chart.At(c.Hooks, event)) > 0 {
			out.Note("cleans up after the " + string(event) + " hooks")
		}
	}
	return out
}
