package status

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"bastide/internal/estate"
	"bastide/internal/kube/argocd"
	"bastide/internal/outcome/problem"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

var argoNoon = time.Date(2026, 12, 24, 12, 0, 0, 0, time.UTC)

// States of an Application. OLD is an hour before the reading, and NEW a minute.
const (
	appChild    = "metadata: {name: shop}"
	appRefused  = "status: {conditions: [{type: ComparisonError, message: refused, lastTransitionTime: OLD}]}"
	appBlip     = "status: {conditions: [{type: ComparisonError, message: refused, lastTransitionTime: NEW}]}"
	appNoGit    = "status: {conditions: [{type: ComparisonError, message: 'Failed to load target state: port 4711', lastTransitionTime: NEW}]}"
	appDegraded = "status: {health: {status: Degraded, lastTransitionTime: OLD}}"
	appFailed   = "status: {sync: {status: OutOfSync}, operationState: {phase: Failed, message: no namespace}}"
	appRepeated = "status: {conditions: [{type: SyncError, message: not synced, lastTransitionTime: OLD}]}"
	appSyncing  = "{operation: {sync: {}}, status: {operationState: {phase: Running, startedAt: NEW}}}"
	appSurplus  = "status: {resources: [{kind: PersistentVolumeClaim, name: files, status: OutOfSync, requiresPruning: true}]}"
	appPaused   = "spec: {syncPolicy: {automated: {enabled: false}}}"
	appMarked   = "metadata: {annotations: {bastide/paused: restore}}"
)

// application is root as up creates it, with states laid over it.
func application(t *testing.T, states ...string) (a argocd.Application) {
	const root = `{metadata: {name: root, namespace: argocd, creationTimestamp: OLD},
 spec: {destination: {namespace: shop}, syncPolicy: {automated: {}, syncOptions: [ServerSideApply=true]}}}`
	times := strings.NewReplacer("OLD", "'2026-12-24T11:00:00Z'", "NEW", "'2026-12-24T11:59:00Z'")
	for _, state := range append([]string{root}, states...) {
		text, err := yaml.YAMLToJSON([]byte(times.Replace(state)))
		if err := errors.Join(err, json.Unmarshal(text, &a)); err != nil {
			t.Fatal(err)
		}
	}
	return a
}

func argoWorld(t *testing.T, gitOps *estate.GitOps, unread error, all ...argocd.Application) world {
	w := newWorld(t)
	e := *w.Survey.Estate
	e.GitOps = gitOps
	w.Survey.Estate = &e
	w.Backup = nil // it has a note of its own
	w.takeApplications(all, unread, argoNoon)
	return w
}

func TestTheStatesOfAnApplication(t *testing.T) {
	type states = []string
	for name, c := range map[string]struct {
		states       states
		causes, says string
	}{
		"no controller":      {},
		"root has an error":  {states{appRefused}, "gitops-stopped", "root argocd.argoproj.io/refresh=hard"},
		"a child has one":    {states{appChild, appRefused}, "application-stuck", "argocd/shop cannot sync: refused"},
		"a short error":      {states{appBlip}, "", "if it lasts"},
		"a changing message": {states{appNoGit}, "gitops-stopped", "port 4711"},
		"just installed":     {states{appNoGit, "metadata: {creationTimestamp: NEW}"}, "", "if it lasts"},
		"a warning":          {states: states{"status: {conditions: [{type: SharedResourceWarning}]}"}},
		"no sync begins":     {states{appRepeated}, "gitops-stopped", "not synced"},
		"it has given up": {states{appFailed, appRepeated}, "gitops-stopped",
			`'{"operation":{"sync":{"prune":false,"syncOptions":["ServerSideApply=true"]}},"status":{"operationState":null}}'`},
		"it would prune":       {states{appFailed, appSurplus, "spec: {syncPolicy: {automated: {prune: true}}}"}, "gitops-stopped", "Claim files"},
		"a retry":              {states{appFailed, appRepeated, appSyncing, "status: {operationState: {retryCount: 2}}"}, "", "tries its sync again"},
		"a sync is requested":  {states: states{appFailed, appRepeated, "operation: {sync: {}}"}},
		"cured by a revert":    {states: states{appFailed, "status: {sync: {status: Synced}}"}},
		"only surplus is left": {states: states{appFailed, appSurplus}},
		"a rollout":            {states: states{"status: {health: {status: Progressing, lastTransitionTime: OLD}}"}},
		"degraded":             {states{appChild, appDegraded}, "application-degraded", "pods --namespace shop"},
		"briefly degraded":     {states{appDegraded, "status: {health: {lastTransitionTime: NEW}}"}, "", "if it lasts"},
		"a cure is syncing":    {states{appDegraded, appSyncing}, "", "if it lasts"},
		"that sync hangs":      {states{appDegraded, appSyncing, "status: {operationState: {startedAt: OLD}}"}, "application-degraded", "degraded"},
		"paused by a person":   {states{appPaused}, "", "argocd/root is paused"},
		"paused by a restore":  {states{appFailed, appRepeated, appPaused, appMarked}, "applications-paused", "bastide gitops resume ENV"},
		"resumed by hand":      {states: states{appMarked}},
	} {
		t.Run(name, func(t *testing.T) {
			got := argoWorld(t, &estate.GitOps{}, nil, application(t, c.states...)).wantCauses(strings.Fields(c.causes)...)
			said := strings.Join(slices.Concat(got.Problems, got.Pending), "\n")
			if !strings.Contains(said, c.says) || (c.says == "" && said != "") || strings.Contains(said, "--patch") != (name == "it has given up") {
				t.Errorf("%q, want %q", said, c.says)
			}
		})
	}
}

func TestWithoutGitOpsOnlyThePauseIsAProblem(t *testing.T) {
	got := argoWorld(t, nil, nil, application(t, appRefused, appPaused, appMarked), application(t, appChild, appPaused, appMarked)).
		wantCauses("applications-paused")
	if !strings.Contains(got.Problems[0], "argocd/root, argocd/shop") || len(got.Pending) != 1 {
		t.Errorf("%q, %q", got.Problems, got.Pending)
	}
	w := argoWorld(t, nil, errForbidden)
	if len(w.wantCauses().Pending) != 1 || !w.Gaps.HideAll(problem.ApplicationsPaused) {
		t.Errorf("a failed reading passes: %+v", w.Applications)
	}
}

func TestNoAdviceUndoesARestore(t *testing.T) {
	w := argoWorld(t, &estate.GitOps{}, nil, application(t, appFailed), application(t, appChild, appPaused, appMarked))
	for _, p := range w.wantCauses("gitops-stopped", "applications-paused").Causes {
		if !p.Advice.Command.Is("bastide", "gitops", "resume") {
			t.Error(p)
		}
	}
	w.Restores = restores.FromStored(store.Restores{Intent: store.Intent{Stage: store.Replaced}})
	for _, p := range w.wantCauses("restore-unfinished", "gitops-stopped", "applications-paused").Causes[1:] {
		if p.Advice.Command != nil {
			t.Error(p)
		}
	}
}

func TestWatchWaitsForTheCureOfAnApplication(t *testing.T) {
	var watch Watch
	solved := func(w world, causes ...string) bool {
		return slices.Contains(watch.Next(Reading{Status: w.wantCauses(causes...), At: argoNoon}), "solved: the Application argocd/root")
	}
	gitOps := &estate.GitOps{}
	got := []bool{
		solved(argoWorld(t, gitOps, nil, application(t, appRefused)), "gitops-stopped"),
		solved(argoWorld(t, gitOps, errors.New("forbidden")), "applications-unread"),
		solved(argoWorld(t, gitOps, nil, application(t, appBlip))),
		solved(argoWorld(t, gitOps, nil, application(t))),
	}
	if slices.Index(got, true) != 3 {
		t.Errorf("solved: %v", got)
	}
}
