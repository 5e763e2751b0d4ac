package dataloss

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"bastide/test/dataloss/ledger"
)

// mostWarnings is how often Kubernetes may fail on one object after the advice, before it counts as stuck.
const mostWarnings = 6

// application has the fields that are read of workloads, Services and events.
type application struct {
	Metadata struct{ Namespace, Name string }
	Spec     struct {
		Type     string
		Replicas int
	}
	Status struct {
		ReadyReplicas, NumberReady, DesiredNumberScheduled int

		LoadBalancer struct{ Ingress []struct{ IP string } }
	}

	InvolvedObject  struct{ Name string }
	Reason, Message string
	Count           int
}

func (a application) name() string { return a.Metadata.Namespace + "/" + a.Metadata.Name }

func (a application) serves() bool {
	hasPods := a.Status.ReadyReplicas >= a.Spec.Replicas && a.Status.NumberReady >= a.Status.DesiredNumberScheduled
	return hasPods && (a.Spec.Type != "LoadBalancer" || len(a.Status.LoadBalancer.Ingress) > 0)
}

// applications lists the objects at a path of Kubernetes.
func (s stores) applications(ctx context.Context, uri string) ([]application, error) {
	status, answer := s.Kubernetes(ctx, http.MethodGet, uri, "")
	if err := expect(status, answer); err != nil {
		return nil, err
	}

	var list struct{ Items []application }
	err := json.Unmarshal(answer, &list)
	return list.Items, err
}

// notServing returns the workloads that lack ready pods, and the Services that lack their load balancer.
func (s stores) notServing(ctx context.Context) (waiting []application, err error) {
	for _, uri := range []string{"/apis/apps/v1/deployments", "/apis/apps/v1/statefulsets", "/apis/apps/v1/daemonsets",
		"/api/v1/services"} {
		all, err := s.applications(ctx, uri)
		if err != nil {
			return nil, err
		}

		for _, a := range all {
			if !a.serves() {
				waiting = append(waiting, a)
			}
		}
	}
	return waiting, nil
}

// warnings counts those about an object and its pods, and returns the text of one.
func (s stores) warnings(ctx context.Context, about application) (count int, text string, err error) {
	events, err := s.applications(ctx, "/api/v1/namespaces/"+about.Metadata.Namespace+"/events?fieldSelector=type=Warning")
	if err != nil {
		return 0, "", err
	}

	for _, e := range events {
		if strings.HasPrefix(e.InvolvedObject.Name+"-", about.Metadata.Name+"-") {
			count += max(1, e.Count)
			text = e.Reason + ": " + e.Message
		}
	}
	return count, text, nil
}

// awaitServing waits until every workload is ready and every Service has its load balancer. It fails once Kubernetes
// keeps warning about one of them. Earlier warnings do not count, because a restore brings old ones back.
func (s stores) awaitServing(ctx context.Context) error {
	earlier := map[string]int{}
	var stuck error

	err := until(ctx, func() bool {
		waiting, err := s.notServing(ctx)
		if err != nil { // the next reading tries again
			return false
		}

		for _, a := range waiting {
			count, text, unread := s.warnings(ctx, a)
			before, seen := earlier[a.name()]
			switch {
			case unread != nil: // the next reading tries again
			case !seen:
				earlier[a.name()] = count
			case count >= before+mostWarnings:
				stuck = ledger.ServingRule.Broken("%s is stuck: %s", a.name(), text)
			}
		}
		return stuck != nil || len(waiting) == 0
	})
	if err != nil {
		return err
	}
	return stuck
}
