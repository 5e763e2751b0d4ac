//go:build cluster || soak

package node_test

import (
	"context"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// sandboxes shows that Kata starts no pod on a node whose image has only gVisor.
func (a applier) sandboxes() {
	for class, handler := range map[string]string{"gvisor": "runsc", "vm": "kata"} {
		a.apply("/apis/node.k8s.io/v1/runtimeclasses/"+class,
			"{apiVersion: node.k8s.io/v1, kind: RuntimeClass, handler: "+handler+"}", "")
		a.pod(class, "emptyDir: {}", "runtimeClassName: "+class+",")
	}
	a.shows("gvisor", "Running", "")
	a.until("the event of the pod vm", func(ctx context.Context) error {
		events, err := a.k.CoreV1().Events("made").List(ctx,
			metav1.ListOptions{FieldSelector: "reason=FailedCreatePodSandBox,involvedObject.name=vm"})
		if err == nil && (len(events.Items) == 0 || !strings.Contains(events.Items[0].Message, `no runtime for "kata"`)) {
			err = fmt.Errorf("the events are %+v", events.Items)
		}
		return err
	})
	a.shows("vm", "Pending", "")
}
