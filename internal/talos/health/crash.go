package health

import (
	"context"
	"regexp"
	"slices"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"

	"bastide/internal/estate"
	"bastide/internal/talos/reach"
)

type termination struct{ FinishedAt time.Time }

// crashed says whether a container ended and has not restarted yet. The kubelet reports its
// back-off only after a minute.
func (c containerStatus) crashed() bool {
	return c.State.Terminated != nil || c.State.Waiting != nil && c.State.Waiting.Reason == "CrashLoopBackOff"
}

// lastCrash is when it last ended; zero if it never did.
func (c containerStatus) lastCrash() time.Time {
	for _, t := range []*termination{c.State.Terminated, c.LastState.Terminated} {
		if t != nil {
			return t.FinishedAt
		}
	}
	return time.Time{}
}

// readySince is when a ready pod became ready.
func (s podStatus) readySince() time.Time {
	for _, c := range s.Conditions {
		if c.Type == "Ready" && c.Status == "True" {
			return c.LastTransitionTime
		}
	}
	return time.Time{}
}

func (s podStatus) crashedBefore(t time.Time) bool {
	return slices.ContainsFunc(s.ContainerStatuses, func(c containerStatus) bool {
		return !c.lastCrash().IsZero() && c.lastCrash().Before(t)
	})
}

// withoutServer is how long a controller manager or scheduler that found no API server may take
// to end, once there is one.
const withoutServer = 15 * time.Second

// ails judges a pod of a node whose API server is ready since server. Crashes from before the pod
// had its present settings do not count. Without an API server the other pods crash too, whatever
// their settings, and the kubelet makes them wait up to five minutes.
func (i podItem) ails(part string, server time.Time) Ailment {
	a, since := i.Status.ails(part), i.made.Truncate(time.Second)
	if withServer := server.Add(withoutServer); part != k8s.APIServerID && withServer.After(since) {
		since = withServer
	}
	if a.crashed && i.Status.crashedBefore(since) {
		a.Final = false
		a.crashed = false
		a.Recovering = true
		a.Why += "; it crashed before it had its present settings and an API server, and the kubelet starts it again"
	}
	return a
}

// gaveUp matches the last line of a Kubernetes program that ends by itself; misused, its
// complaint about a flag.
var (
	gaveUp  = regexp.MustCompile(`^Error: |"command failed"|^panic:`)
	misused = regexp.MustCompile(`^Error: (unknown|invalid)`)
)

// lostLease matches the line with which a controller manager or scheduler ends after it could not
// renew its lease.
var lostLease = regexp.MustCompile(`(?i)"leaderelection lost`)

// noServer matches the lines with which they end if their first requests fail, as they do while etcd has no quorum. The
// pod of the API server can stay ready meanwhile. If a line also matches rejected, a setting may be wrong.
var (
	noServer = regexp.MustCompile(`unable to load configmap based|failed to wait for apiserver being healthy`)
	rejected = regexp.MustCompile(`forbidden|Unauthorized|x509`)
)

// byItsLog corrects the verdict on a crashed program by the reason in its log. A lost lease is no
// wrong setting, however often the program restarted before: the kubelet starts it again.
func (a Ailment) byItsLog() Ailment {
	switch {
	case a.crashed && misused.MatchString(a.Log):
		a.likely = true
	case a.crashed && lostLease.MatchString(a.Log):
		a.Final, a.likely = false, false
		a.Why += "; it lost its lease, because the API server or etcd answered too slowly"
		a.Recovering = true
	case a.crashed && noServer.MatchString(a.Log) && !rejected.MatchString(a.Log):
		return Ailment{Part: a.Part, Log: a.Log, Recovering: true,
			Why: a.Why + "; the API server or etcd did not answer, and the kubelet starts it again"}
	}
	return a
}

// unheard reads the log of an API server that the kubelet does not report on: it tells Talos
// about its pods only while an API server allows it, and for some minutes more.
func unheard(ctx context.Context, s *reach.Session, n estate.Node, a Ailment) Ailment {
	if n.Role != estate.RoleControlPlane {
		return a
	}
	words := LastWords(ctx, s, n, k8s.APIServerID)
	if !gaveUp.MatchString(words) {
		return a
	}
	return Ailment{Part: k8s.APIServerID, Why: "it ends after its start", crashed: true, Log: words}
}
