package namespace

import (
	"context"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// createService creates a Service. It drops only the address and the node ports that are taken, and has to retry
// because the cluster names one at a time.
func (s *Survey) createService(ctx context.Context, o *kube.Object) error {
	newPorts := false
	for {
		err := s.create(ctx, o)
		if err == nil {
			break
		}

		why := kube.Why(err)
		switch {
		case strings.Contains(why, "failed to allocate IP") && object.Text(o, "spec", "clusterIP") != "":
			remove(o, "spec", "clusterIP", "clusterIPs")
		case strings.Contains(why, "already allocated") && removeTakenPort(o, why):
			newPorts = true
		default:
			return err
		}
	}

	if newPorts {
		s.answers.Lock()
		defer s.answers.Unlock()
		s.answers.newPorts = append(s.answers.newPorts, o.GetName())
	}
	return nil
}

// removeTakenPort removes the node port that a refusal names. TCP and UDP can share one.
func removeTakenPort(service *kube.Object, refusal string) (removed bool) {
	removeFrom := func(item any, key string) {
		fields, _ := item.(map[string]any)
		if port, has := fields[key]; has && strings.Contains(refusal, fmt.Sprintf(" %v:", port)) {
			delete(fields, key)
			removed = true
		}
	}

	removeFrom(service.Object["spec"], "healthCheckNodePort")
	field, _, _ := unstructured.NestedFieldNoCopy(service.Object, "spec", "ports")
	ports, _ := field.([]any)
	for _, port := range ports {
		removeFrom(port, "nodePort")
	}
	return removed
}
