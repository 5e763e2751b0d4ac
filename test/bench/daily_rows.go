package main

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// dailyRow is a job of every day, with its goals. A goal of 0 means that there is none.
type dailyRow struct {
	name    string
	prepare func(*dailyRegion, context.Context) (trial, error)

	beside     string  // names the trial's other command
	ofBeside   float64 // the goal, as a multiple of that command's time
	ofBaseline float64 // the goal, as a multiple of the baseline's time

	smaller   string  // an earlier row that does the same job on fewer objects
	ofSmaller float64 // the goal, as a multiple of that row's processor time
	memoryMB  int64   // the goal for the peak memory
}

// dailyRows are measured in this order. Those that leave something behind, such as restore points, come last.
var dailyRows = []dailyRow{
	{name: "idle plan", prepare: (*dailyRegion).idlePlan, ofBaseline: 1},
	{name: "idle up", prepare: (*dailyRegion).idleUp, beside: "plan", ofBeside: 1.3},
	{name: "idle status", prepare: (*dailyRegion).idleStatus, beside: "plan", ofBeside: 1.3},
	{name: "idle maintain", prepare: (*dailyRegion).idleMaintain, beside: "status", ofBeside: 1.3},
	{name: "kubectl get nodes", prepare: (*dailyRegion).getNodes, beside: "kubectl"},
	{name: "release", prepare: release(), beside: "helm upgrade", ofBaseline: 0.5},
	{name: "release with --add-on", prepare: release("--add-on", shopName(0)), beside: "helm upgrade", ofBeside: 1.5},
	{name: "apply 2000 ConfigMaps", prepare: (*dailyRegion).applyConfigMaps, beside: "kubectl apply", ofBeside: 0.5},
	{name: "500 objects leave", prepare: leave(500)},
	{name: "5000 objects leave", prepare: leave(5000), smaller: "500 objects leave", ofSmaller: 10, memoryMB: 400},
	{name: "backup create", prepare: (*dailyRegion).createBackup},
	{name: "restore a namespace", prepare: (*dailyRegion).restoreNamespace},
}

// chooseRows returns the rows that match, and those that their goals refer to.
func chooseRows(pattern *regexp.Regexp) ([]dailyRow, error) {
	var chosen []dailyRow
	var names []string
	for _, row := range dailyRows {
		needs := func(other dailyRow) bool {
			return pattern.MatchString(other.name) && (other.name == row.name || other.smaller == row.name)
		}
		if slices.ContainsFunc(dailyRows, needs) {
			chosen = append(chosen, row)
		}
		names = append(names, row.name)
	}
	if len(chosen) == 0 {
		return nil, fmt.Errorf("-rows %s matches no row; choose among:\n  %s", pattern, strings.Join(names, "\n  "))
	}
	return chosen, nil
}

// says returns a check that a command's output matches a regular expression.
func says(pattern string) func(output string) error {
	wanted := regexp.MustCompile(pattern)
	return func(output string) error {
		if !wanted.MatchString(output) {
			return fmt.Errorf("the output does not match %#q:\n%s", pattern, output[max(0, len(output)-4000):])
		}
		return nil
	}
}
