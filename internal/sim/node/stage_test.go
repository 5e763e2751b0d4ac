package node_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/cosi-project/runtime/pkg/safe"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/client"
	machinetype "github.com/siderolabs/talos/pkg/machinery/config/machine"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"
)

// A node is booting until each of its services has been up once. Later failures show only
// as unmet conditions.
func TestTheStageIsOfTheFirstBoot(t *testing.T) {
	t.Parallel()
	r := newRegion(t, nil)
	r.apply2(hardwareOf("cp-1", "172.16.0.11"), r.machineConfig(machinetype.TypeControlPlane, nil))
	c := r.talos("172.16.0.11")
	status := func(stage runtime.MachineStage, unmet string) {
		t.Helper()
		r.until(fmt.Sprintf("%s, %s", stage, unmet), func(ctx context.Context) error {
			s, err := safe.StateGetByID[*runtime.MachineStatus](client.WithNode(ctx, "172.16.0.11"), c.COSI, runtime.MachineStatusID)
			if err != nil {
				return err
			}
			if text := fmt.Sprint(s.TypedSpec().Status.UnmetConditions); s.TypedSpec().Stage != stage || !strings.Contains(text, unmet) {
				return errors.New(s.TypedSpec().Stage.String() + " " + text)
			}
			return nil
		})
	}
	status(runtime.MachineStageBooting, "{services etcd not running}")
	r.bootstrap(c)
	status(runtime.MachineStageRunning, "{nodeReady node \"cp-1\" status is not available yet}")
	wrong := r.machineConfig(machinetype.TypeControlPlane, func(c *v1alpha1.Config) {
		c.MachineConfig.MachineKubelet.KubeletImage = "ghcr.io/siderolabs/kubelet:v1.36.98"
	})
	if _, err := c.ApplyConfiguration(short(t), &machine.ApplyConfigurationRequest{Data: wrong, Mode: machine.ApplyConfigurationRequest_AUTO}); err != nil {
		t.Fatal(err)
	}
	status(runtime.MachineStageRunning, "{services kubelet not running}")
}
