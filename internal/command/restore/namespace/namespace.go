// Package namespace recreates one namespace from an etcd snapshot, while the cluster keeps running. It overwrites no
// object. Claims get their volumes first, and workloads come after all that they need.
//
// A restore notes its progress in the cluster itself: the namespace has an annotation until the last step, and each
// new object has a field manager of its own until it has its owners again.
//
// A [Swap] replaces the volumes of single claims instead, and notes its progress on their PersistentVolumes.
package namespace

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"bastide/internal/backup/loss"
	"bastide/internal/backup/source"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
)

const progressAnnotation = loss.RestoringMark

// Progress is the value of progressAnnotation. If the namespace is deleted or another restore point is named, no run
// finds the volumes of the interrupted run, and they can be left behind at Scaleway.
type Progress struct {
	Snapshot string    `json:"snapshot"`
	Taken    time.Time `json:"taken"` // restore points up to this time are not pruned
	Run      string    `json:"run"`   // random; the names of new volumes follow from it, so a repeated run finds them

	FromPoint bool     `json:"fromPoint,omitempty"`
	Volumes   []string `json:"volumes,omitempty"` // see Content.UseVolumes
	Only      []string `json:"only,omitempty"`    // see Content.Only
}

func progressOf(namespace *kube.Object) (p Progress) {
	if namespace != nil {
		_ = json.Unmarshal([]byte(namespace.GetAnnotations()[progressAnnotation]), &p) // without one, a restore begins
	}
	return p
}

// Unfinished returns the progress of an earlier run that began to restore a namespace; empty if there is none.
func Unfinished(ctx context.Context, api *kube.Client, name string) (Progress, error) {
	live, err := findNamespace(ctx, api, name)
	if err != nil {
		return Progress{}, err
	}
	return progressOf(live), nil
}

// findNamespace returns a namespace, or nil if it does not exist. It refuses one that is being deleted.
func findNamespace(ctx context.Context, api *kube.Client, name string) (*kube.Object, error) {
	live, err := api.Find(ctx, reference("v1", "Namespace", "", name))
	if err != nil {
		return nil, unread("the namespace "+name, err)
	}

	if live != nil && live.GetDeletionTimestamp() != nil {
		return nil, outcome.Refuse("the namespace "+name+" is still being deleted", "Kubernetes creates nothing in it",
			advice.Sayf("wait with `%s`, then run the command again",
				advice.Kubectl("wait", "--for=delete", "--timeout=10m", "namespace/"+name)))
	}
	return live, nil
}

// unread returns the error for something that could not be read from the cluster.
func unread(what string, err error) error {
	return outcome.CannotTell("could not read "+what, "",
		advice.Sayf("this needs a working cluster, so run `%s`", advice.Bastide("status", advice.Env))).Because(err)
}

func reference(version, kind, namespace, name string) *kube.Object {
	o := &kube.Object{}
	o.SetAPIVersion(version)
	o.SetKind(kind)
	o.SetNamespace(namespace)
	o.SetName(name)
	return o
}

// Restore brings back one namespace.
type Restore struct {
	API     *kube.Client
	Content *Content
	Estate  string
	Data    map[string]source.Claim // by the name of the claim
	Locator source.Locator
	Volumes Volumes
	// Lost says whether the volume ZONE/ID is deleted at Scaleway, or in a lost zone; optional.
	Lost func(ctx context.Context, handle string) (bool, error)
	// DiskGone asks the node of a local volume for its disk; optional.
	DiskGone func(ctx context.Context, volume string) (bool, error)
	Tenant   Tenant // nil if the namespace is no tenant
	Partial  bool   // continue although some objects or volumes cannot be restored

	Newest    bool // no run of this restore has named the data
	Named     bool // the user has chosen the data
	FromPoint bool // the user has named the restore point, so its data is preferred to a retained volume
}

// Point returns the newest restore point from which a claim can get its data, or "" if there is none.
func (r Restore) Point() (id string) {
	for _, d := range r.Data {
		id = max(id, d.Backup.ID)
	}
	return id
}

// Survey is what the cluster lacks of the namespace.
type Survey struct {
	Restore
	live     *kube.Object // the namespace; nil if it does not exist
	progress Progress

	claims   []claim
	missing  []*kube.Object // all but claims
	existing []*kube.Object
	begun    []*kube.Object // an earlier run of this restore has created them
	leaving  []*kube.Object // they are being deleted
	unserved []*kube.Object // the cluster no longer serves their kinds
	forUp    []*kube.Object // bastide's own, which may only be recreated from the current file
	members  []*kube.Object // of a customer, whom only its platform knows

	offers []offer
	fences fences

	answers answers
}

// callsAtOnce leaves most of a small API server to the running cluster.
const callsAtOnce = 8

// each calls do for all objects, callsAtOnce at a time, and returns the first error.
func each(ctx context.Context, objects []*kube.Object, do func(context.Context, int, *kube.Object) error) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(callsAtOnce)
	for i, o := range objects {
		g.Go(func() error { return do(ctx, i, o) })
	}
	return g.Wait()
}

// Look compares the etcd snapshot with the cluster. It changes nothing.
func (r Restore) Look(ctx context.Context) (*Survey, error) {
	if r.Tenant != nil {
		r.Content = r.Content.withoutTenantLimits()
	}

	s := &Survey{Restore: r, answers: answers{refused: map[string]string{}}}
	var err error
	if s.live, err = findNamespace(ctx, r.API, s.name()); err != nil {
		return nil, err
	}

	s.progress = progressOf(s.live)
	if s.progress.FromPoint && s.progress.Snapshot == r.Content.Snapshot {
		s.FromPoint = true
	}

	lists := make([]*[]*kube.Object, len(r.Content.objects))
	err = each(ctx, r.Content.objects, func(ctx context.Context, i int, o *kube.Object) (err error) {
		lists[i], err = s.listFor(ctx, o)
		return err
	})
	if err != nil {
		return nil, unread("the objects of "+s.name(), err)
	}

	for i, o := range r.Content.objects {
		list := lists[i]
		begun := list == &s.begun
		toCreate := list == &s.missing || begun
		if !isClaim(o) || !toCreate {
			*list = append(*list, o)
			continue
		}

		if err := s.addClaim(ctx, o, begun); err != nil {
			return nil, err
		}
	}

	if s.fences, err = findFences(ctx, r.API, s.name(), s.olderClaims()); err != nil {
		return nil, err
	}

	s.findOffers()
	return s, s.refuseGuess()
}

// listFor chooses the list of the survey to which an object belongs.
func (s *Survey) listFor(ctx context.Context, o *kube.Object) (*[]*kube.Object, error) {
	_, err := s.API.URI(ctx, o)
	if _, none := errors.AsType[*kube.NoKindError](err); none {
		return &s.unserved, nil
	}
	if err != nil {
		return nil, err
	}

	var have *kube.Object
	if s.live != nil {
		have, err = s.API.Find(ctx, o)
		if err != nil {
			return nil, err
		}
	}

	// An old RoleBinding could admit a person who was removed. If up manages the namespace, it has already created all
	// that the file asks for.
	hasData := isClaim(o) || isDatabase(o) || returnsFinished(o)
	managedByUp := s.live != nil && managedBy(s.live, kube.Manager)
	stale := kindOf(o) == roleBinding || (managedByUp && !hasData)

	switch {
	case have != nil && have.GetDeletionTimestamp() != nil:
		return &s.leaving, nil
	case have != nil && s.progress.Run != "" && managedBy(have, creator):
		return &s.begun, nil
	case have != nil:
		return &s.existing, nil
	case tenant.IsCustomerBinding(o):
		return &s.members, nil
	case stale && managedBy(o, kube.Manager):
		return &s.forUp, nil
	}
	return &s.missing, nil
}

func (s *Survey) name() string { return s.Content.namespace.GetName() }

// some joins the first few names, and says how many more there are.
func some(names []string) string {
	return words.FirstFew(names, 8)
}

func namesOf(objects []*kube.Object, name func(*kube.Object) string) (names []string) {
	for _, o := range objects {
		names = append(names, name(o))
	}
	return names
}
