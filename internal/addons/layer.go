// Package addons is the layer of what runs in the cluster besides Kubernetes itself. It
// applies the objects that the file names, keeps them as the file says, and deletes those
// that left the file.
//
// To add a built-in add-on, follow the recipe in the comment of the package estate.
package addons

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"bastide/internal/addons/profile"
	"bastide/internal/addons/restored"
	"bastide/internal/addons/source"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll/once"
)

// Layer observes and applies add-ons. The fields above Scope are its mode, and are set when it is made.
type Layer struct {
	Estate *estate.Estate
	API    func() (*kube.Client, error)
	Charts source.Options
	Step   func(step, text string) // gets what a step waits for
	// Facts are what profiles need and the file does not have; nil means nothing.
	Facts func(context.Context, plan.Known) (profile.Facts, error)
	// RollProxy replaces the outdated pods of the edge's DaemonSet, which Kubernetes leaves alone; optional.
	RollProxy func(ctx context.Context, say func(text string)) error
	// ReturnToTalos gives an object the version of Talos's manifests, and reports whether they have one; optional.
	ReturnToTalos func(context.Context, *kube.Client, *kube.Object) (bool, error)
	// NewPasswords has the names of the secrets that will get a new value, by the step that sets it; optional.
	NewPasswords func(plan.Known) map[string][]string
	// Reader says that the user has no secrets bundle, and that API is a reader's.
	Reader bool
	// Partial is nil if an unreadable add-on fails all of them. It needs Facts.
	Partial *Partial
	// ForNodes is Partial for the user's own add-ons alone, which must not block work on nodes. It needs Facts.
	ForNodes *Partial
	// ExtraPullTime lengthens each wait for a program that has to pull its images.
	ExtraPullTime time.Duration

	Scope
	// Wanted is set by Observe.
	Wanted Wanted
	// Refusal is set by Observe. It stops plan and up, but no repair.
	Refusal error

	ahead    *once.Task[*reading] // see Begin
	answered atomic.Bool          // Kubernetes has answered that reading

	sharedDownload func() error // nil outside a survey

	starting atomic.Int32 // how many rollouts wait for their programs
	defined  sync.Map     // when each CustomResourceDefinition was changed, by its name
	failed   sync.Map     // names of the add-ons whose last rollout failed

	secondPlan    atomic.Bool
	unobserved    atomic.Bool // the Kubernetes API did not answer
	skippedFenced atomic.Bool // a rollout has not waited, because a database is fenced
}

// Scope is what a run leaves alone. It follows from what the survey has found, so it is set after the observation.
type Scope struct {
	// Dead are the workers on which a DaemonSet need not run. A Deployment or a StatefulSet with a pod there is still
	// awaited: Kubernetes moves the first after five minutes, and the second when the worker is replaced.
	Dead []string
	// Abandoned are the dead workers whose Deployments and StatefulSets are not awaited either.
	Abandoned []string
	// Lost finds the workloads that a restore does not await, because their volumes are gone; optional.
	Lost *restored.LostVolumes
	// Prunes chooses the add-ons whose objects are deleted when they have left the file; nil means all. The others keep
	// such objects in their inventories, for a later run.
	Prunes func(addOn string) bool
}

// NeedsSecondPlan says that a run may leave work for another plan. A path stays closed until its Ingress is gone, and
// a mutating policy waits for the upgrade of Kubernetes.
func (l *Layer) NeedsSecondPlan() bool { return l != nil && l.secondPlan.Load() }

// Unobserved reports whether the Kubernetes API did not answer, so that the plan lacks the add-ons that have to go.
func (l *Layer) Unobserved() bool { return l != nil && l.unobserved.Load() }

// read gives the add-ons with all that they need. It also downloads charts that are not there yet.
func (l *Layer) read(ctx context.Context, known plan.Known) ([]addOn, error) {
	if l.Partial != nil {
		return l.readPartially(ctx, known)
	}

	var failedDownload error
	if l.ForNodes != nil && !l.Reader {
		failedDownload = l.ForNodes.download(ctx, l.Charts, l.Estate)
	} else if err := l.download(ctx); err != nil {
		return nil, err
	}
	if l.Facts == nil {
		return read(l.Estate, profile.Facts{})
	}
	f, err := l.Facts(ctx, known)
	if err != nil {
		return nil, err
	}
	if l.Reader {
		return l.readAsReader(ctx, f, known)
	}
	nodes, cluster := known.Get(blueprint.ID(blueprint.KindKubernetesNodes, l.Estate.Name))
	for name := range l.Estate.KeySecrets() {
		if _, has := f.Keys[name]; !has && cluster { // this run may not read it, so compare with the present one
			f.Keys[name], err = l.PresentKey(ctx, name)
			// While the cluster is down, a key that is known to be missing must not hide the steps that start it.
			if err != nil && (nodes.Settled || f.NoKeys[name] == "") {
				return nil, err
			}
		}
	}

	var all []addOn
	if l.ForNodes != nil {
		all, err = l.readBesideApplications(ctx, f, known, failedDownload)
	} else {
		all, err = read(l.Estate, f)
	}
	l.keepPresent(ctx, all, known)
	for i, a := range all {
		if why := f.NoKeys[a.name]; why != "" && cluster {
			all[i].notes = append(a.notes, "it gets no new key, because "+why)
		}
	}
	return all, err
}

// patient is a client that waits for slow answers. Many questions at once slow a small API server
// down, and a plan asks for every object.
func (l *Layer) patient() (*kube.Client, error) {
	api, err := l.API()
	if err == nil {
		api.Within(forAnswer)
	}
	return api, err
}

// PresentKey reads the API key that an add-on has in the cluster. It is empty if there is none.
func (l *Layer) PresentKey(ctx context.Context, name string) (profile.Key, error) {
	api, err := l.patient()
	if err != nil {
		return profile.Key{}, err
	}
	defer api.Close()
	have, err := api.Find(ctx, profile.KeyObject(l.Estate, name))
	if err != nil || have == nil {
		return profile.Key{}, err
	}
	return profile.KeyOf(have), nil
}

// complete writes into a graph how many objects its add-ons have.
func complete(g *blueprint.Graph, all []addOn) {
	for _, a := range all {
		if step, ok := g.Step(blueprint.ID(blueprint.KindAddOn, a.name)); ok {
			step.Spec = blueprint.AddOn{Objects: len(a.objects)}
			g.Replace(step)
		}
	}
}

// findAddOn returns the add-on of a name. One that has left the file has no objects.
func findAddOn(all []addOn, name string) addOn {
	if i := slices.IndexFunc(all, func(a addOn) bool { return a.name == name }); i >= 0 {
		return all[i]
	}
	return addOn{name: name}
}

// refusalFor finds among joined mistakes that of one add-on.
func refusalFor(err error, name string) (found *outcome.Error) {
	var all interface{ Unwrap() []error }
	of := (*mistake)(nil)
	if errors.As(err, &of) && of.addOn == name && errors.As(of, &found) && found.Code == outcome.Refused {
		return found
	}
	if errors.As(err, &all) {
		for _, one := range all.Unwrap() {
			if found := refusalFor(one, name); found != nil {
				return found
			}
		}
	}
	return nil
}

// spoilt is what up cannot do because a file or chart of the add-ons has a mistake, or cannot
// be downloaded. All else can be read.
func spoilt(g *blueprint.Graph, err error) plan.Live {
	out := plan.Live{Steps: map[string]plan.Observed{}, Unreachable: map[string]string{}}
	var wrong *outcome.Error
	refused := errors.As(err, &wrong) && wrong.Code == outcome.Refused
	var of *mistake
	named := errors.As(err, &of)
	for _, s := range g.Steps {
		switch own := refusalFor(err, s.Name); {
		case s.Kind != blueprint.KindAddOn:
		case own != nil:
			out.Steps[s.ID] = plan.Observed{Step: s.ID, Broken: own.What + ": " + own.Why, Remedy: own.Do, Spec: s.Spec}
		case refused && named && s.Name != of.addOn:
			out.Steps[s.ID] = plan.Observed{Step: s.ID, Status: "not compared, because of the mistake in " + of.addOn, Spec: s.Spec}
		case refused:
			out.Steps[s.ID] = plan.Observed{Step: s.ID, Broken: wrong.What + ": " + wrong.Why, Remedy: wrong.Do, Spec: s.Spec}
		default:
			out.Unreachable[s.ID] = err.Error()
		}
	}
	return out
}

func objectsOf(all []addOn) (objects []*kube.Object) {
	for _, a := range all {
		objects = append(objects, a.objects...)
	}
	return objects
}
