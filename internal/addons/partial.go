package addons

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"bastide/internal/addons/object"
	"bastide/internal/addons/source"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// Partial lets a layer leave out the add-ons that it cannot read. A restore needs that, and its backup contains their
// objects. Such an add-on is not compared, applied or pruned. All surveys of a run share one Partial.
//
// Charts and manifests are left out together. A chart is rendered with the kinds of the others, and the checks of
// host policies and Ingresses need all objects.
type Partial struct {
	mu             sync.Mutex
	failedDownload error
	failedKeys     sync.Map // errors, by the name of the add-on
}

// LoseKey records that the API key of an add-on could not be read.
func (p *Partial) LoseKey(addOn string, why error) { p.failedKeys.LoadOrStore(addOn, why) }

// KeyError returns what LoseKey has recorded, or nil.
func (p *Partial) KeyError(addOn string) error {
	stored, _ := p.failedKeys.Load(addOn)
	err, _ := stored.(error)
	return err
}

// LeftOutError says that an add-on was not applied, because it became unreadable after the plan was made.
type LeftOutError struct{ error }

func (e LeftOutError) Unwrap() error { return e.error }

// download fetches the charts. It remembers a failure, because each attempt would prolong the outage.
func (p *Partial) download(ctx context.Context, o source.Options, e *estate.Estate) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failedDownload != nil {
		return p.failedDownload
	}

	err := Download(ctx, o, e)
	if ctx.Err() == nil {
		p.failedDownload = err
	}
	return err
}

// LeftOut returns why the last Observe left an add-on out, or nil. The layer may be nil.
func (l *Layer) LeftOut(name string) error {
	if l == nil {
		return nil
	}
	return l.Wanted.LeftOut[name]
}

// readPartially returns all add-ons of the file. Those that are left out have no objects, and say why.
func (l *Layer) readPartially(ctx context.Context, known plan.Known) ([]addOn, error) {
	e := l.Estate
	failedDownload := l.Partial.download(ctx, l.Charts, e)
	f, err := l.Facts(ctx, known)
	if err != nil {
		return nil, err
	}

	all, mistakes := readFilled(e, f)
	if all == nil {
		return nil, mistakes
	}

	var unknownClaims error
	if f.Pod.Claimants, unknownClaims = l.claimantsOfUnread(ctx, all, known); len(f.Pod.Claimants) > 0 {
		all, mistakes = readFilled(e, f)
	}

	if cause := cmp.Or(failedDownload, mistakes, firstMissing(all)); cause != nil {
		leaveOutFiles(e, all, cause)
	}
	if wrong, named := errors.AsType[*mistake](mistakes); named {
		leaveOut(all, wrong.addOn, wrong)
	}
	for name := range e.KeySecrets() {
		leaveOut(all, name, l.Partial.KeyError(name))
	}
	leaveOut(all, estate.MaintainName, cmp.Or(e.PodFileError(), unknownClaims))

	hasPod := slices.ContainsFunc(all, func(a addOn) bool { return a.name == estate.MaintainName })
	if e.Maintenance.InCluster && !hasPod {
		all = append(all, addOn{name: estate.MaintainName, missing: mistakes})
	}

	l.keepPresent(ctx, all, known)
	return all, ctx.Err()
}

func firstMissing(all []addOn) error {
	for _, a := range all {
		if a.missing != nil {
			return a.missing
		}
	}
	return nil
}

// leaveOut empties an add-on, unless the cause is nil.
func leaveOut(all []addOn, name string, cause error) {
	for i, a := range all {
		if a.name == name && cause != nil {
			all[i] = addOn{name: name, missing: cause}
		}
	}
}

// leaveOutFiles leaves out all charts and manifests, and the built-in add-ons that need one of them.
func leaveOutFiles(e *estate.Estate, all []addOn, cause error) {
	for _, m := range e.Manifests() {
		leaveOut(all, m.Name, cause)
	}
	for _, c := range charts(e) {
		leaveOut(all, c.Name, cause)
	}
	for _, p := range e.Profiles() {
		leaveOut(all, p.Name, findAddOn(all, p.Needs).missing)
	}

	for i, a := range all {
		if a.name == estate.LoginsName || a.name == estate.SecretsKeyName {
			addMissingNamespaces(all, &all[i])
		}
	}
}

// addMissingNamespaces gives an add-on the namespaces of its objects that no other add-on will create.
func addMissingNamespaces(all []addOn, own *addOn) {
	for _, o := range own.objects {
		name := object.RefOf(o).Key().Namespace
		if owner, _ := namespaceIn(all, name); owner == nil && !slices.Contains(builtInNamespaces, name) {
			namespace := object.Ref{APIVersion: "v1", Kind: "Namespace", Name: name}
			own.objects = append([]*kube.Object{namespace.Object()}, own.objects...)
		}
	}
}

// withoutNamespacesOfLeftOut keeps other add-ons from applying a bare Namespace over that of a left-out one. All
// add-ons apply as one field manager, so it would lose its labels.
func withoutNamespacesOfLeftOut(all []addOn, known inventories) []addOn {
	var theirs []object.Ref
	for _, a := range all {
		if a.missing != nil {
			theirs = append(theirs, known[a.name].objects...)
		}
	}
	if len(theirs) == 0 {
		return all
	}

	all = slices.Clone(all)
	for i, a := range all {
		all[i].objects = slices.DeleteFunc(slices.Clone(a.objects), func(o *kube.Object) bool {
			return o.GetKind() == "Namespace" && len(o.GetLabels()) == 0 && slices.Contains(theirs, object.RefOf(o))
		})
	}
	return all
}

// markLeftOut makes the steps of left-out add-ons unknown.
func (w Wanted) markLeftOut(live plan.Live) {
	for name, why := range w.LeftOut {
		id := blueprint.ID(blueprint.KindAddOn, name)
		delete(live.Steps, id)
		live.Unreachable[id] = why.Error()
	}
}
