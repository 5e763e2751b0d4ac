package addons

import (
	"testing"

	core "k8s.io/api/core/v1"
)

func TestAPodWhoseDatabaseRunsIsNeverStuck(t *testing.T) {
	t.Parallel()
	runs := core.ContainerState{Running: &core.ContainerStateRunning{}}
	crashes := core.ContainerState{Waiting: &core.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}
	claim := core.VolumeSource{PersistentVolumeClaim: &core.PersistentVolumeClaimVolumeSource{}}
	spec := core.PodSpec{Volumes: []core.Volume{{Name: "data", VolumeSource: claim}}, Containers: []core.Container{
		{Name: "first"}, {Name: "database", VolumeMounts: []core.VolumeMount{{Name: "data"}}}, {Name: "exporter"},
	}}

	for name, c := range map[string]struct {
		first, database, exporter core.ContainerState
		stuck                     bool
	}{
		"only the exporter runs":        {crashes, crashes, runs, true},
		"only the database runs":        {crashes, runs, crashes, false},
		"only the first container runs": {runs, crashes, crashes, false},
	} {
		p := core.Pod{Spec: spec, Status: core.PodStatus{ContainerStatuses: []core.ContainerStatus{
			{Name: "first", State: c.first}, {Name: "database", State: c.database}, {Name: "exporter", State: c.exporter},
		}}}
		if isStuck(p) != c.stuck {
			t.Errorf("%s: want stuck to be %t", name, c.stuck)
		}
	}
}
