package talos

import (
	"context"

	cosiv1alpha1 "github.com/cosi-project/runtime/api/v1alpha1"
	"github.com/cosi-project/runtime/pkg/resource"
	"github.com/cosi-project/runtime/pkg/state"
	"github.com/cosi-project/runtime/pkg/state/impl/inmem"
	cosiserver "github.com/cosi-project/runtime/pkg/state/protobuf/server"
	configres "github.com/siderolabs/talos/pkg/machinery/resources/config"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"
)

// fakeResources serves resources, created again for each request.
type fakeResources struct {
	cosiv1alpha1.UnimplementedStateServer
	node *fakeNode
}

func (r *fakeResources) Get(ctx context.Context, in *cosiv1alpha1.GetRequest) (*cosiv1alpha1.GetResponse, error) {
	if in.GetType() == "EtcdMembershipStatuses.etcd.talos.dev" {
		return r.node.tellMembership(in)
	}
	made, err := r.made(ctx)
	if err != nil {
		return nil, err
	}
	return made.Get(ctx, in)
}

func (r *fakeResources) List(in *cosiv1alpha1.ListRequest, stream cosiv1alpha1.State_ListServer) error {
	if err := r.node.authorize(stream.Context(), in.GetType()); err != nil {
		return err
	}
	made, err := r.made(stream.Context())
	if err != nil {
		return err
	}
	return made.List(in, stream)
}

func (r *fakeResources) made(ctx context.Context) (*cosiserver.State, error) {
	n := r.node
	n.farm.mu.Lock()
	core := state.WrapCore(inmem.NewState())
	if err := n.configurations(ctx, core); err != nil {
		n.farm.mu.Unlock()
		return nil, err
	}
	st := runtime.NewMachineStatus()
	st.TypedSpec().Stage = n.stage
	all := append(n.timeResources(), st)
	if n.disks != nil {
		all = append(all, n.disks()...)
	}
	n.farm.mu.Unlock()
	for _, r := range all {
		if err := core.Create(ctx, r); err != nil {
			return nil, err
		}
	}
	return cosiserver.NewState(core), nil
}

// configurations creates both, in the order in which the node has changed them.
func (n *fakeNode) configurations(ctx context.Context, core state.State) error {
	var active resource.Resource
	for _, id := range []string{configres.ActiveID, configres.PersistentID} {
		text := map[string][]byte{configres.ActiveID: n.active, configres.PersistentID: n.stored}[id]
		if text == nil || id == configres.PersistentID && n.unsaid {
			continue
		}
		p, err := n.farm.parsed(text)
		if err != nil {
			return err
		}
		r := configres.NewMachineConfigWithID(p, id)
		if err := core.Create(ctx, r); err != nil {
			return err
		}
		if id == configres.ActiveID {
			active = r
		}
	}
	for range n.tries {
		if err := core.Update(ctx, active); err != nil {
			return err
		}
	}
	return nil
}
