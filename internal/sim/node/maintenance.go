package node

import (
	"context"
	"fmt"

	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"
)

// maintain serves the maintenance API until a complete configuration arrives.
func (n *node) maintain() error {
	n.setStage(stageMaintenance)
	asked, conf := runtime.NewMaintenanceServiceRequest(), runtime.NewMaintenanceServiceConfig()
	conf.TypedSpec().ListenAddress, conf.TypedSpec().ReachableAddresses = fmt.Sprintf(":%d", apiPort), n.addresses()
	n.put(conf)
	n.put(asked)
	api, err := n.openMaintenance()
	if err != nil {
		return err
	}
	n.tryHijack()
	n.spawn(func() {
		if n.spend(n.ctx, timeSyncTime) == nil {
			api.cert.renew()
		}
	})
	select {
	case <-n.ctx.Done():
		return context.Cause(n.ctx)
	case <-n.complete:
	}
	if err := n.handOver(api); err != nil {
		return err
	}
	n.closeAPI()
	n.drop(asked)
	n.setStage(stageBooting)
	return n.spend(n.ctx, apiRestart)
}

// handOver is the API's behaviour between maintenance and configuration. It gets a new key
// with every address, with the host name and when the time is known. Then a control plane
// node already shows the cluster's certificate and does not ask for one, because Talos
// changes the first at once and the second by a restart.
func (n *node) handOver(api *apid) error {
	api.cert.renew()
	if err := n.delay(n.ctx, handOverTime); err != nil {
		return err
	}
	if n.isControlPlane() {
		api.cert.become(n.apiCertificate)
		if err := n.delay(n.ctx, handOverTime); err != nil {
			return err
		}
	}
	api.slams.Store(true)
	return n.delay(n.ctx, handOverTime)
}
