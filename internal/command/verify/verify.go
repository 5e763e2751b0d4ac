// Package verify tests a live cluster from short-lived pods. A check passes only on evidence: one that has none
// could not run.
package verify

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"bastide/internal/command/output"
	"bastide/internal/command/verify/policies"
	"bastide/internal/edge"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/ui"
)

// Image is that of the pods, unless the user names another.
const Image = "docker.io/library/busybox:1.37.0"

// Options are the flags of verify.
type Options struct {
	Checks []string // by default all that the file asks for
	Image  string
	Wait   time.Duration // for each pod
}

// Checks lists the names of all checks. Options.Checks can have any of them.
func Checks() (names []string) {
	for _, c := range checks {
		names = append(names, c.name)
	}
	return names
}

// Run returns the verdict, and the exit code that it deserves.
func Run(ctx context.Context, s *session.Session, o Options) (_ ui.Verdict, _ outcome.Code, err error) {
	chosen, err := o.choose(s.Estate)
	if err != nil {
		return ui.Verdict{}, 0, err
	}
	v, _, err := s.Locate(ctx, scaleway.LoadBalancers, scaleway.Databases)
	if err != nil {
		return ui.Verdict{}, 0, err
	}
	// The door has to stay open after Ctrl-C, to remove the pods.
	if err := s.Connect(context.WithoutCancel(ctx), v); err != nil {
		return ui.Verdict{}, 0, err
	}
	if !s.Estate.Public() {
		if _, err := s.Door(ctx, v); err != nil {
			return ui.Verdict{}, 0, err
		}
	}
	api, err := v.Cluster.Reach.Kubernetes()
	if err != nil {
		return ui.Verdict{}, 0, err
	}
	defer api.Close()
	r := &run{Options: o, Estate: v.Estate, addresses: output.AddressesOf(v), api: api, notice: s.Notice,
		volumeAt: func(ctx context.Context, name string) (string, error) { return volumeAt(ctx, s, name) },
		pace: pace{poll: time.Second, retry: time.Second, heartbeat: 2 * time.Second, abandoned: 30 * time.Second,
			provision: time.Minute},
		ports: ports{server: 8080, https: 443, kubelet: 10250, api: blueprint.APIPort}}
	r.external = v.External()
	r.checkHosts = func(ctx context.Context) (edge.Report, error) {
		return edge.CheckHosts(ctx, v.Cluster.Reach.Kubernetes, v.HostCheck())
	}
	if hasTenants(r.Estate) {
		if r.policies, err = policies.New(api, r.Estate); err != nil {
			return ui.Verdict{}, 0, err
		}
	}
	results, err := r.verify(ctx, chosen)
	verdict, code := verdictOf(s.Estate.Name, results)
	return verdict, code, err
}

// choose refuses wrong options, and returns the checks in their order.
func (o Options) choose(e *estate.Estate) (chosen []check, _ error) {
	if o.Wait < time.Second || o.Wait > time.Hour {
		return nil, outcome.Refuse(fmt.Sprintf("--wait %s is not possible", o.Wait), "it is the time for one pod",
			"give a time from 1s to 1h")
	}
	if o.Image == "" || strings.ContainsFunc(o.Image, unicode.IsSpace) {
		return nil, outcome.Refuse(fmt.Sprintf("--image %q is not the name of an image", o.Image),
			"the pods need one with BusyBox", "write it like "+Image)
	}
	for _, name := range o.Checks {
		if !slices.Contains(Checks(), name) {
			return nil, outcome.Refuse(fmt.Sprintf("there is no check %q", name), "verify has "+strings.Join(Checks(), ", "),
				"name some of these with --check")
		}
	}
	for _, c := range checks {
		switch named := slices.Contains(o.Checks, c.name); {
		case named && !c.applies(e):
			return nil, outcome.Refuse("the check "+c.name+" does not apply to "+e.Name, "it needs "+c.needs+" in the file",
				"remove it from --check")
		case named, len(o.Checks) == 0 && c.applies(e):
			chosen = append(chosen, c)
		}
	}
	return chosen, nil
}

// volumeAt finds the volume of a PersistentVolume at Scaleway.
func volumeAt(ctx context.Context, s *session.Session, name string) (id string, _ error) {
	v, err := s.Resources(ctx, session.Request{Created: true, Purpose: session.ForChecks})
	if err != nil {
		return "", err
	}
	for _, it := range v.Inventory.Items {
		if it.Kind == blueprint.KindClusterVolume && strings.HasSuffix(it.Name, name) {
			return it.CloudID, nil
		}
	}
	return "", nil
}
