package maintain

import (
	"context"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/alert"
	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/estate"
	"bastide/internal/kube/argocd"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
)

func TestABrokenRootIsAnAlertUntilItIsCured(t *testing.T) {
	s := newSite(t)
	s.estate.GitOps = &estate.GitOps{}
	play := func(role alert.Role, conditions ...argocd.Condition) round.Result {
		root := argocd.Application{ObjectMeta: metav1.ObjectMeta{Namespace: "argocd", Name: "root"}, Status: argocd.Status{Conditions: conditions}}
		return runTasks(t.Context(), roundOf(s.estate), func(_ context.Context, r *round.Round) error {
			r.Origins.Role = role
			st := s.status(role)
			st.Applications = status.JudgeApplications(s.estate, []argocd.Application{root}, saturday)
			judge(r, st, lockReading{}, func() lockReading { return lockReading{} })
			return nil
		}, nil)
	}
	errorFor := func(age time.Duration) argocd.Condition {
		return argocd.Condition{Type: "ComparisonError", Message: "refused", LastTransitionTime: metav1.NewTime(saturday.Add(-age))}
	}
	broken := play(alert.Admin, errorFor(time.Hour))
	all := alertsOf(broken, strings.Clone)
	if broken.Code() != outcome.Failed || len(all) != 1 || all[0].Name != "gitops-stopped" || all[0].Severity != problem.Warning {
		t.Fatalf("%+v", all)
	}
	if renewed := play(alert.Admin, errorFor(time.Minute)); sees(renewed, all[0]) || !strings.Contains(renewed.String(), "refused") {
		t.Errorf("a newer error ends the alert, or is not said: %s", renewed)
	}
	if cured := play(alert.Reader); len(cured.Problems) > 0 || !sees(cured, all[0]) {
		t.Errorf("a reader does not see the cure: %s", cured)
	}
}
