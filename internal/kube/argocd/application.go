// Package argocd reads, pauses and resumes the Applications of Argo CD through the Kubernetes API. It works with any
// installation of Argo CD, and never asks git or Argo CD's own API.
package argocd

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

const (
	// TrackingID is the annotation with which Argo CD marks an object: APPLICATION:GROUP/KIND:NAMESPACE/NAME.
	TrackingID = "argocd.argoproj.io/tracking-id"
)

// Application has the fields of Argo CD's kind that bastide reads. In a Tree, it can also be an ApplicationSet.
type Application struct {
	metav1.ObjectMeta `json:"metadata"`

	Kind      string           `json:"kind"`
	Spec      Spec             `json:"spec"`
	Operation *json.RawMessage `json:"operation"` // a sync that is requested, runs, or waits for its next try
	Status    Status           `json:"status"`
}

// Spec says what an Application applies, where and when.
type Spec struct {
	Source      Source   `json:"source"`
	Sources     []Source `json:"sources"` // instead of Source
	Destination struct {
		Server    string `json:"server"`
		Name      string `json:"name"`
		Namespace string `json:"namespace"`
	} `json:"destination"`
	SyncPolicy struct {
		Automated        *Automation `json:"automated"`
		ApplicationsSync *string     `json:"applicationsSync"` // of an ApplicationSet
		SyncOptions      []string    `json:"syncOptions"`
	} `json:"syncPolicy"`
}

// Automation says what an Application does by itself.
type Automation struct {
	Enabled    *bool `json:"enabled,omitempty"`
	Prune      bool  `json:"prune,omitempty"`
	SelfHeal   bool  `json:"selfHeal,omitempty"`
	AllowEmpty bool  `json:"allowEmpty,omitempty"`
}

// Source is a folder in git, or a chart.
type Source struct {
	RepoURL        string `json:"repoURL"`
	Path           string `json:"path"`
	Chart          string `json:"chart"`
	TargetRevision string `json:"targetRevision"`
}

// Status is what Argo CD's controller saw last. It is empty until that has looked.
type Status struct {
	ReconciledAt metav1.Time `json:"reconciledAt"`
	Sync         struct {
		Status    string   `json:"status"` // Synced, OutOfSync or Unknown
		Revision  string   `json:"revision"`
		Revisions []string `json:"revisions"`
	} `json:"sync"`
	Health struct {
		Status             string      `json:"status"`
		Message            string      `json:"message"`
		LastTransitionTime metav1.Time `json:"lastTransitionTime"`
	} `json:"health"`
	Conditions     []Condition `json:"conditions"`
	Resources      []Resource  `json:"resources"`
	OperationState struct {
		Phase      string      `json:"phase"` // Running, Terminating, Failed, Error or Succeeded
		Message    string      `json:"message"`
		StartedAt  metav1.Time `json:"startedAt"`
		FinishedAt metav1.Time `json:"finishedAt"`
		RetryCount int         `json:"retryCount"`
	} `json:"operationState"`
}

// Condition is an error if its type ends with Error.
type Condition struct {
	Type               string      `json:"type"`
	Message            string      `json:"message"`
	LastTransitionTime metav1.Time `json:"lastTransitionTime"`
}

// Resource is an object that git has, or that the Application has applied.
type Resource struct {
	Group           string `json:"group"`
	Version         string `json:"version"`
	Kind            string `json:"kind"`
	Namespace       string `json:"namespace"`
	Name            string `json:"name"`
	Status          string `json:"status"`
	Hook            bool   `json:"hook"`
	RequiresPruning bool   `json:"requiresPruning"` // git lacks it
}

// The resources of Argo CD.
var (
	Applications    = kube.NewResource("argoproj.io/v1alpha1", "applications")
	applicationSets = kube.NewResource("argoproj.io/v1alpha1", "applicationsets")
)

// List reads the Applications of all namespaces. A cluster without Argo CD has none.
func List(ctx context.Context, api *kube.Client) ([]Application, error) {
	all, err := api.ListAs[Application](ctx, Applications)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	return all, err
}

// ID is NAMESPACE/NAME.
func (a Application) ID() string { return a.Namespace + "/" + a.Name }

func (a Application) uri() string {
	return kube.NewResource("argoproj.io/v1alpha1", a.resource()).In(a.Namespace).Named(a.Name)
}

func (a Application) resource() string { return strings.ToLower(a.Kind) + "s" }

// Automated says that it syncs by itself.
func (a Application) Automated() bool {
	if a.Kind == setKind {
		policy := a.Spec.SyncPolicy.ApplicationsSync
		return policy == nil || *policy != createOnly
	}
	policy := a.Spec.SyncPolicy.Automated
	return policy != nil && (policy.Enabled == nil || *policy.Enabled)
}

// Syncing says that a sync is under way. It goes on when the Application is paused.
func (a Application) Syncing() bool { return a.Operation != nil }

// Local says that it applies to the cluster that it is in. A cluster that has only a name may be this one.
func (a Application) Local() bool {
	server := a.Spec.Destination.Server
	return server == "" || strings.HasPrefix(server, "https://kubernetes.default")
}

// Tracks says that an object has the Application's mark, and no copy of another object's mark.
func (a Application) Tracks(o *kube.Object) bool {
	owner, object, _ := strings.Cut(o.GetAnnotations()[TrackingID], ":")
	kind, place, _ := strings.Cut(object, ":")
	namespace, name, _ := strings.Cut(place, "/")
	return (owner == a.Name || owner == a.Namespace+"_"+a.Name) && strings.HasSuffix(kind, "/"+o.GetKind()) &&
		name == o.GetName() && namespace == cmp.Or(o.GetNamespace(), namespace)
}

// Commit is what Argo CD compared the cluster with last, in short; empty if it has not yet.
func (a Application) Commit() string {
	revisions := slices.Clone(a.Status.Sync.Revisions)
	if len(revisions) == 0 {
		revisions = []string{a.Status.Sync.Revision}
	}
	for i, revision := range revisions {
		if len(revision) == 40 {
			revisions[i] = revision[:7]
		}
	}
	return strings.Join(revisions, "+")
}

// AtCommit names it with that commit.
func (a Application) AtCommit() string {
	if a.Commit() == "" {
		return a.Title()
	}
	return a.Title() + " at " + a.Commit()
}

// Origin says where its objects are written down.
func (a Application) Origin() string {
	sources := a.Spec.Sources
	if len(sources) == 0 {
		sources = []Source{a.Spec.Source}
	}
	var places []string
	for _, s := range sources {
		if s.Chart != "" {
			places = append(places, "the values of the chart "+s.Chart)
		} else {
			places = append(places, "the folder "+cmp.Or(s.Path, ".")+" of "+Printable(s.RepoURL))
		}
	}
	return strings.Join(places, " or ")
}
