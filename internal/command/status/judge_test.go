package status

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/ui"
)

var losses = map[diagnosis.Condition]struct{ controlPlane, worker string }{
	diagnosis.Gone:     {"quorum-lost", "node-gone"},
	diagnosis.DiskLeft: {"nodes-down", "node-gone"},
	diagnosis.Off:      {"nodes-down", "node-off"},
	diagnosis.Silent:   {"nodes-silent", "node-silent"},
}

func TestHealthyRowsNeedVerbose(t *testing.T) {
	got := newWorld(t).wantCauses()
	if text := printed(got, false); !strings.HasPrefix(text, "staging: healthy\n") || strings.Contains(text, "✓") {
		t.Errorf("without --verbose:\n%s", text)
	}
	if text := printed(got, true); !strings.Contains(text, "✓  staging-cp-1") || len(got.Nodes) != 5 {
		t.Errorf("with --verbose:\n%s", text)
	}
}

func TestTwoLostControlPlaneNodesAreOneProblem(t *testing.T) {
	for how, want := range losses {
		t.Run(string(how), func(t *testing.T) {
			w := newWorld(t)
			w.loseQuorum(how)
			got := w.wantCauses(want.controlPlane)
			d := diagnosis.Of(w.ControlPlane)
			text := printed(got, false)
			if !strings.HasPrefix(text, "staging: not healthy\nproblem: "+d.What+"\n  do: "+advice.Fill(d.Advice.Text, "envs/staging")+"\n") ||
				height(text) > 24 || strings.Contains(text, "firewall") {
				t.Errorf("%d lines:\n%s", height(text), text)
			}
			folded := got.Causes[0].Consequences
			if !strings.HasPrefix(got.Problems[0], d.What) || got.Causes[0].Advice.Command.String() != d.Advice.Command.String() ||
				len(got.Problems) != 1+len(folded) || got.Alert == "" {
				t.Errorf("JSON has %q, %+v", got.Problems, got.Causes)
			}
			verbose := printed(got, true)
			if !strings.Contains(text, fmt.Sprintf("%d consequences", len(folded))) || strings.Count(verbose, "consequence: ") != len(folded) ||
				!strings.Contains(verbose, "consequence: the Kubernetes API does not answer") || strings.Contains(verbose, "Kubernetes says unknown") {
				t.Errorf("the consequences:\n%s\n%s", text, verbose)
			}
		})
	}
}

func TestASilentMemberDoesNotHideAFullEtcd(t *testing.T) {
	w := newWorld(t)
	w.lose("staging-cp-3", diagnosis.Silent)
	w.ControlPlane.Full = problem.Problem{What: "etcd is full", Advice: advice.Sayf("run `%s`", advice.Bastide("etcd", "defrag", advice.Env))}
	if got := w.wantCauses("member-broken", "etcd-full"); got.Causes[1].Advice.Command.String() != "" {
		t.Errorf("the advice cannot work while a member is silent: %s", got.Causes[1].Advice)
	}
}

func TestEachLostWorkerIsOneProblem(t *testing.T) {
	for how, want := range losses {
		t.Run(string(how), func(t *testing.T) {
			w := newWorld(t)
			w.lose("staging-system-1", how)
			w.lose("staging-system-2", how)
			got := w.wantCauses(want.worker, want.worker, "no-worker")
			if text := printed(got, false); got.Causes[0].Subject != "staging-system-1" || got.Causes[0].Advice.Command.String() == "" || height(text) > 24 {
				t.Errorf("%d lines:\n%s", height(text), text)
			}
		})
	}
}

func TestOnlyTheDiagnosisAdvisesWhileUpRefuses(t *testing.T) {
	w := newWorld(t)
	w.lose("staging-system-1", diagnosis.Gone)
	w.loseQuorum(diagnosis.Gone)
	if text := printed(w.wantCauses("quorum-lost", "node-gone"), false); strings.Contains(text, "bastide up") {
		t.Error(text)
	}
}

func TestAccessComesFirst(t *testing.T) {
	w := newWorld(t)
	w.lose("staging-system-1", diagnosis.Silent)
	w.loseQuorum(diagnosis.Silent)
	w.Survey.Shut = outcome.CannotTell("cannot reach the bastion", "it does not answer", "check admin.cidrs")
	if text := printed(w.wantCauses("no-access"), false); !strings.Contains(text, "do: check admin.cidrs") || strings.Contains(text, "reboot") {
		t.Error(text)
	}
}

func TestADeletedLoadBalancerExplainsTheAPI(t *testing.T) {
	w := newWorld(t)
	w.change(kinds("", blueprint.KindLoadBalancer, blueprint.KindLBAttachment, blueprint.KindLBBackend, blueprint.KindLBFrontend), deleted)
	w.loseAPI()
	if got := w.wantCauses("resource-missing"); got.Causes[0].Subject != "load-balancer/staging-api" {
		t.Errorf("%+v", got.Causes)
	}
}

func TestAnAlarmExplainsNodesThatAreNotReady(t *testing.T) {
	w := newWorld(t)
	w.ControlPlane.Full = problem.Problem{
		What: "etcd is full (alarm NOSPACE)", Advice: advice.Sayf("run `%s`", advice.Bastide("etcd", "defrag", advice.Env)),
	}
	w.Kubernetes[3].Ready = false
	alarm := blueprint.ID(blueprint.KindEtcdAlarm, "staging")
	w.Survey.Live.Steps[alarm] = plan.Observed{Step: alarm, Settled: true, Spec: blueprint.EtcdAlarm{Raised: "NOSPACE"}}
	if text := printed(w.wantCauses("etcd-full"), true); !strings.Contains(text, "consequence: "+alarm) {
		t.Error(text)
	}
}

func TestTheAPIEitherAnswersOrNot(t *testing.T) {
	for _, first := range []bool{true, false} {
		w := newWorld(t)
		if first {
			w.missAPI()
			w.wantCauses("readings-differ")
		} else {
			w.Kubernetes = nil
			w.APIErr = errors.New("EOF")
			w.wantCauses("api-down")
		}
		text := printed(w.judge(), true)
		if strings.Contains(text, " answers") != first || strings.Contains(text, "does not answer") == first {
			t.Error(text)
		}
	}
}

func TestANodeThatWasLateIsNamed(t *testing.T) {
	w := newWorld(t)
	w.change(kinds("", blueprint.KindKubernetesNodes), func(o *plan.Observed) bool {
		o.Spec = blueprint.KubernetesNodes{Ready: o.Spec.(blueprint.KubernetesNodes).Ready[1:]}
		return true
	})
	if got := w.wantCauses("readings-differ"); !strings.HasSuffix(got.Causes[0].Text(), ": staging-cp-1") {
		t.Error(got.Problems)
	}
}

func TestAnEditedFileComesLastAndIsShort(t *testing.T) {
	w := newWorld(t)
	w.change(func(s blueprint.Step) bool { return s.Kind == blueprint.KindMachine }, edited)
	w.Expiries = []Expiry{{What: "a key", At: time.Now().Add(-time.Hour), Renew: RenewKey("storage")}}
	got := w.wantCauses(slices.Concat([]string{"expired"}, slices.Repeat([]string{"differs-from-file"}, 5))...)
	if text := printed(got, false); strings.Count(text, "bastide plan") != 1 || !strings.Contains(text, "2 more problems") {
		t.Error(text)
	}
}

func TestAnEstateThatIsGoneIsNotHealthy(t *testing.T) {
	for command, snapshots := range map[string]diagnosis.Snapshots{
		"bastide up ENV":        {Listed: true},
		"bastide restore ENV":   {Listed: true, Newest: time.Now()},
		"bastide etcd list ENV": {},
	} {
		w := newWorld(t)
		w.Survey.Inventory.Items, w.ControlPlane = nil, diagnosis.State{Snapshots: snapshots}
		got := w.wantCauses("estate-gone")
		var o Overview
		o.Add("envs/staging", got, nil)
		if got.Causes[0].Advice.Command.String() != command || o.Code != outcome.Failed {
			t.Errorf("%+v, want %s; the overview ends with %d", got.Causes, command, o.Code)
		}
	}
}

func TestStatusRepeatsChecks(t *testing.T) {
	w := newWorld(t)
	w.Checks = []talos.Check{{Node: "staging-cp-1", Name: "Talos version", OK: true}}
	w.wantCauses()
	w.Checks = append(w.Checks,
		talos.Check{Node: "staging-cp-1", Name: "EPHEMERAL volume", Want: "at least 4096 MiB", Have: "1200 MiB", Fix: advice.Say("recreate it")})
	if got := w.wantCauses("check-failed"); got.Problems[0] != "staging-cp-1: EPHEMERAL volume: have 1200 MiB, want at least 4096 MiB; recreate it" {
		t.Error(got.Problems)
	}
}

func TestStatusReportsPressure(t *testing.T) {
	w := newWorld(t)
	w.Kubernetes[3].Pressure = "DiskPressure"
	w.Nodes[3].Address = talos.NodeStatus{}.Address // it has lost its address
	got := w.wantCauses("node-not-ready")
	if got.Nodes[3].Address != "" ||
		!strings.Contains(got.Problems[0], "staging-system-1 is running, Kubernetes says Ready,DiskPressure: it takes no new pods") {
		t.Errorf("address %q, problems %q", got.Nodes[3].Address, got.Problems)
	}
}

// A monitor must not raise an alarm because bastide was updated.
func TestAMissingKeyTagIsNoProblem(t *testing.T) {
	w := newWorld(t)
	step, _ := w.Survey.Graph.Step("volume/staging-cp-1")
	want := blueprint.Volume{Name: "staging-cp-1", Size: 20e9}
	have := want
	have.Key.Untagged, step.Spec = true, want
	w.Survey.Graph.Replace(step)
	w.Survey.Live.Steps[step.ID] = plan.Observed{Step: step.ID, Settled: true, Spec: have}
	if got := w.wantCauses(); !got.Healthy || !strings.Contains(strings.Join(got.Pending, "\n"), "missing the tag") {
		t.Errorf("healthy %t, pending %q", got.Healthy, got.Pending)
	}
}

func TestANodeThatIsNotReadyShowsItsFailingService(t *testing.T) {
	w := newWorld(t)
	w.Kubernetes[3].Ready = false
	w.Nodes[3].Failing = "kubelet"
	w.Nodes[3].Problem = "kubelet: invalid argument for --max-pods"
	got := w.wantCauses("node-not-ready").Causes[0]
	if !strings.HasSuffix(got.Text(), "--max-pods") || !strings.HasSuffix(got.Advice.Command.String(), "logs kubelet") {
		t.Error(got)
	}
}

func TestANodeThatIsNotReadySaysWhatTalosWaitsFor(t *testing.T) {
	got := describe(ui.NodeItem{Name: "web-1", Stage: "running", Kube: "NotReady", Note: "running, waiting for services"})
	if got != "web-1 is NotReady: Talos waits for services" {
		t.Error(got)
	}
}
