package status

import (
	"errors"
	"slices"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/talos"
)

// A reader without a certificate for Talos gets a status from Kubernetes and Scaleway alone.

// onlyTalosShows are the causes that such a status never has, whatever happens to the estate.
var onlyTalosShows = []problem.Cause{
	problem.EtcdDivided, problem.EtcdCorrupt, problem.EtcdFull, problem.NodesSilent, problem.NoLeader,
}

// takeView takes the nodes from the survey's reading of Kubernetes.
func (st *Status) takeView() {
	view := st.Survey.Cluster.View()
	st.Nodes = view.Nodes
	st.Kubernetes = view.Kubernetes
	st.APIErr = view.Err
	st.Gaps.DoubtCauses(onlyTalosShows...)
}

// withUnseenTalos completes a list of what was left out. A plan names these parts only if it could read their steps.
func withUnseenTalos(parts []string) []string {
	for _, part := range []string{plan.UnseenTalos, plan.UnseenEtcd} {
		if !slices.Contains(parts, part) {
			parts = append(parts, part)
		}
	}
	return parts
}

// APITrouble says what is wrong with the Kubernetes API.
func APITrouble(err error) string {
	if errors.Is(err, talos.ErrStalled) {
		return err.Error()
	}
	return "the Kubernetes API does not answer: " + err.Error()
}

// AskAdmin is the advice for a problem that can only be investigated through the Talos API.
var AskAdmin = advice.Sayf("ask an admin to run `%s`, which also asks Talos and etcd",
	advice.Bastide("status", advice.Env))

// runTalosctl advises a talosctl command. A user who cannot run it is told to ask an admin.
func (j *judge) runTalosctl(f *finding, effect string, args ...string) {
	f.run(advice.Talosctl(args...), effect)
	if j.Survey.WithoutTalos() {
		f.Advice = advice.Sayf("ask an admin to %s", f.Advice)
	}
}
