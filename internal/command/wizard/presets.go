package wizard

import (
	"context"
	"errors"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/ui"
)

// preset answers the questions about the shape of an estate at once.
type preset struct {
	name, note                   string
	mode, controlPlanes, workers string
}

// custom is the answer of a user who wants those questions.
const custom = "custom"

// presets begin with the default.
var presets = []preset{
	{"standard", "5 private nodes; survives the loss of one", estate.ModePrivate, "3", "2"},
	{"small", "2 private nodes; can grow into standard", estate.ModePrivate, "1", "1"},
	{"single", "1 public node; no load balancer or PostgreSQL", estate.ModePublic, "1", "0"},
}

// presetFlags are the settings that a preset answers.
var presetFlags = []string{"from", "control-planes", "workers"}

func presetNames() (names []string) {
	for _, p := range presets {
		names = append(names, p.name)
	}
	return append(names, custom)
}

// takePreset gives the answers the shape of their preset.
func (a *answers) takePreset() error {
	a.Preset = strings.ToLower(strings.TrimSpace(a.Preset))
	if a.Preset == custom {
		return nil
	}

	i := slices.IndexFunc(presets, func(p preset) bool { return p.name == a.Preset })
	if i < 0 {
		return errors.New("there is no such preset; write one of " + strings.Join(presetNames(), ", "))
	}
	a.Mode = presets[i].mode
	a.ControlPlanes = presets[i].controlPlanes
	a.Workers = presets[i].workers
	return nil
}

// AcceptsOneControlPlane reports whether the user has chosen a preset that has only one control plane node.
func (a answers) AcceptsOneControlPlane() bool {
	return a.Preset != custom && number(a.ControlPlanes) == "1"
}

func (w *wizard) isCustom() bool { return w.Preset == custom }

// lacksShape reports whether no flag has answered a part of what a preset would.
func (w *wizard) lacksShape() bool { return !slices.ContainsFunc(presetFlags, w.gave) }

// presets offers each preset with its price. The zone is not chosen yet, so the prices are those of bastide's table.
func (w *wizard) presets(context.Context) []ui.Choice {
	var choices []ui.Choice
	for _, p := range presets {
		chosen := w.answers
		chosen.Preset = p.name
		if monthly, err := chosen.priceOfPreset(); err == nil { // otherwise a flag does not fit this preset
			choices = append(choices, ui.Choice{Value: p.name, Note: monthly + " euros a month\t" + p.note})
		}
	}
	return append(choices, ui.Choice{Value: custom, Note: "\tchoose the network and the nodes yourself"})
}

// priceOfPreset returns whole euros a month.
func (a answers) priceOfPreset() (string, error) {
	if err := a.takePreset(); err != nil {
		return "", err
	}
	_, e, err := a.file()
	if err != nil {
		return "", err
	}

	graph, err := blueprint.Build(e, nil, nil)
	if err != nil {
		return "", err
	}
	return price.Make(graph, nil, price.Table()).Want.Month.Euros(0), nil
}
