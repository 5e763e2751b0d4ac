// Package podsetup manages the parts of the maintenance pod that are outside the cluster: its image in the registry,
// and the record in the bucket that says which settings are current.
package podsetup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"bastide/internal/addons"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/incluster"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll/once"
	"bastide/internal/scaleway/api"
	"bastide/internal/store"
)

// Step is the ID of the add-on's step.
var Step = blueprint.ID(blueprint.KindAddOn, estate.MaintainName)

// Installer wraps the layer of add-ons for one survey.
type Installer struct {
	AddOns    *addons.Layer
	API       api.Options
	Bucket    func() (*store.Store, error)
	Notice    func(string)
	Renew     bool // a newer build replaces the image; status and repairs leave it
	Restoring bool // a failure of the pod must not fail the run

	pushed profile.PodImage // by this run; the two steps that push never run at the same time

	mu        sync.Mutex
	chosen    *choice // nil until the cluster was asked
	chooseErr error   // why that failed

	imageAnswer  <-chan imageCheck               // see beginCheck
	recordAnswer func() (store.PodRecord, error) // see beginRecord
	registryErr  error                           // why the last such check has failed
	recordErr    error                           // why the pod's record in the bucket could not be read
}

// Observe observes all add-ons.
func (i *Installer) Observe(ctx context.Context, g *blueprint.Graph, live plan.Live) (plan.Live, error) {
	out, err := i.observeWithRecord(ctx, g, live)
	// What was observed is returned with the error, so it is corrected in either case.

	i.mu.Lock()
	defer i.mu.Unlock()
	if _, exists := out.Steps[Step]; exists && i.chooseErr != nil && clusterAnswers(i.AddOns.Estate, live) {
		delete(out.Steps, Step)
		out.Unreachable[Step] = i.chooseErr.Error()
	}
	return out, err
}

func clusterAnswers(e *estate.Estate, known plan.Known) bool {
	nodes, _ := known.Get(blueprint.ID(blueprint.KindKubernetesNodes, e.Name))
	return nodes.Settled
}

// observeWithRecord observes the add-ons, and reports drift if the record in the bucket would keep the pod from
// working.
func (i *Installer) observeWithRecord(ctx context.Context, g *blueprint.Graph, live plan.Live) (plan.Live, error) {
	if !i.AddOns.Estate.Maintenance.InCluster || i.AddOns.Reader {
		return i.AddOns.Observe(ctx, g, live)
	}

	i.mu.Lock()
	i.beginRecord(ctx)
	awaitRecord := i.recordAnswer
	i.mu.Unlock()

	out, err := i.AddOns.Observe(ctx, g, live)
	if err == nil && i.endCheck(ctx) {
		out, err = i.AddOns.Observe(ctx, g, live)
	}

	record, recordErr := awaitRecord()
	i.mu.Lock()
	i.recordAnswer = nil
	i.recordErr = recordErr
	i.mu.Unlock()

	// As in Observe, the result is completed even after an error.
	o := out.Steps[Step]
	spec, exists := o.Spec.(blueprint.AddOn)
	if c := i.current(); exists && c.wanted.Digest == "" && i.AddOns.Estate.PushesPodImage() {
		o.Detail = append(plan.Notes(c.whyPushed()), o.Detail...)
		out.Steps[Step] = o
	}

	want := i.AddOns.PodSettings()
	upToDate := exists && o.Settled && spec.Differ == 0
	recordDiffers := recordErr == nil && want != "" && record.Settings != want
	if upToDate && recordDiffers {
		spec.Differ = 1
		o.Spec = spec
		o.Detail.Note("the bucket does not name these settings as today's, so the pod changes nothing")
		out.Steps[Step] = o
	}
	if upToDate {
		out.Pending = append(out.Pending, i.failedChecks()...)
	}
	return out, err
}

// failedChecks returns a note for each check that could not run, so that the pod does not pass as fully compared.
func (i *Installer) failedChecks() (notes []string) {
	for _, gap := range i.Gaps() {
		why, _ := outcome.Explain(gap.Err)
		notes = append(notes, "could not check "+gap.Name+": "+why)
	}
	return notes
}

// Gaps returns the checks of the pod that could not run. The installer may be nil.
func (i *Installer) Gaps() (gaps problem.Gaps) {
	if i == nil {
		return nil
	}

	i.mu.Lock()
	defer i.mu.Unlock()
	add := func(name string, err error) {
		if err != nil {
			gaps = append(gaps, problem.Gap{Name: name, Err: err, Subjects: []string{Step}})
		}
	}
	add("whether the bucket records the maintenance pod's settings", i.recordErr)
	add("whether the registry still stores the maintenance pod's image", i.registryErr)
	return gaps
}

// patience limits the wait for the bucket or the registry, so that a plan continues while they are down.
const patience = 10 * time.Second

// beginRecord reads the pod's record in the background, unless that has begun. The caller holds mu.
func (i *Installer) beginRecord(ctx context.Context) {
	if i.recordAnswer != nil || i.AddOns.Reader {
		return
	}
	i.recordAnswer = once.Start(func() (store.PodRecord, error) {
		bucket, err := i.Bucket()
		if err != nil {
			return store.PodRecord{}, err
		}
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		return bucket.PodRecord(ctx)
	})
}

// Apply applies any add-on.
func (i *Installer) Apply(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
	if a.Step.ID != Step {
		return i.AddOns.Apply(ctx, a, known)
	}

	if !i.AddOns.Estate.Maintenance.InCluster {
		if err := i.record(ctx, known); err != nil {
			return plan.Observed{}, err
		}
		return i.AddOns.Apply(ctx, a, known)
	}

	o, err := i.install(ctx, a, known)
	if err != nil && i.Restoring && ctx.Err() == nil {
		i.Notice(fmt.Sprintf("warning: the cluster takes no points and sends no alerts until you run `%s`: %v",
			advice.Up(), err))
		return plan.Observed{Step: Step, Status: "left out", Settled: true, Spec: a.Step.Spec}, nil
	}
	return o, err
}

// install pushes the image, records the settings and applies the add-on. It waits for the first round of a new pod.
func (i *Installer) install(ctx context.Context, a plan.Action, known plan.Known) (o plan.Observed, err error) {
	// After an error, the key is empty. Outside a restore, applying the add-on reports that error.
	if facts, _ := i.AddOns.Facts(ctx, known); i.Restoring && facts.Keys[estate.MaintainName].Secret.Empty() {
		return o, errors.New("the API key of maintain is missing, or could not be read")
	}

	replaced, err := i.push(ctx, known)
	if err != nil {
		return o, err
	}
	if err := i.record(ctx, known); err != nil {
		return o, err
	}

	before, _ := incluster.ReadRounds(ctx, i.AddOns.API) // without it, any round counts
	if o, err = i.AddOns.Apply(ctx, a, known); err != nil {
		return o, err
	}

	if replaced || before.Installed.IsZero() {
		i.awaitRound(ctx, before.Last)
	}
	if replaced {
		i.prune(ctx, known)
	}
	return o, ctx.Err()
}

// record writes the pod's settings to the bucket. That comes before the Secret is applied, so that a pod never acts on
// settings that a killed run was about to replace.
func (i *Installer) record(ctx context.Context, known plan.Known) error {
	settings, err := i.AddOns.PodSettingsToApply(ctx, known)
	if err != nil {
		return err
	}

	bucket, err := i.Bucket()
	if err != nil {
		return err
	}

	have, err := bucket.PodRecord(ctx)
	if err != nil {
		return err
	}
	if have.Settings == settings {
		return nil
	}
	return bucket.KeepPodRecord(ctx, store.PodRecord{Settings: settings})
}

// firstRoundTimeout is how long a run waits for the first round of a new pod.
const firstRoundTimeout = 2 * time.Minute

// awaitRound waits for a round that shows that the pod works. Kubernetes calls it ready as soon as its program starts.
func (i *Installer) awaitRound(ctx context.Context, after time.Time) {
	i.AddOns.Step(Step, "waiting for its first round")

	var r incluster.Rounds
	for end := time.Now().Add(firstRoundTimeout); time.Now().Before(end); {
		r, _ = incluster.ReadRounds(ctx, i.AddOns.API) // a failed reading is repeated
		if r.Last.After(after) {
			break
		}
		if api.Sleep(ctx, time.Second) != nil {
			return
		}
	}

	switch {
	case r.Failure != "":
		i.Notice(fmt.Sprintf("warning: in the last round of maintain, %s; %s", r.Failure, r.Cure.Advice().Text))
	case !r.Last.After(after):
		i.Notice(fmt.Sprintf("warning: maintain in the cluster has not finished a round; `%s` says why", incluster.Logs))
	}
}

// applies reports whether a plan creates or updates the maintenance pod.
func applies(p plan.Plan) bool {
	return slices.ContainsFunc(p.Actions, func(a plan.Action) bool {
		writes := a.Op == plan.Create || a.Op == plan.Update
		return a.Step.ID == Step && writes
	})
}

// Notes returns a note on what the maintenance pod's API key can delete, if the plan changes that. The installer may be
// nil.
func (i *Installer) Notes(p plan.Plan) []string {
	if i == nil || !i.AddOns.Estate.Maintenance.InCluster || !applies(p) {
		return nil
	}

	e := i.AddOns.Estate
	canDelete := e.PodCanDelete()
	if i.current().canDelete == canDelete {
		return nil
	}

	note := "if an intruder becomes a cluster admin, they can delete " + canDelete
	if !e.CopiesPoints() {
		note += ". To be safe from that, enable off-site copies (docs/backup.md)"
	}
	return []string{note}
}
