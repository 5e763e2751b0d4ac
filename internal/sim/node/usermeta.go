package node

import (
	"context"
	"math"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/meta"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// MetaWrite stores a value in the META partition. It takes only the keys that Talos leaves to its users: the others
// have effects that are not simulated.
func (a *talosAPI) MetaWrite(_ context.Context, in *machine.MetaWriteRequest) (*machine.MetaWriteResponse, error) {
	key := uint8(in.GetKey())
	switch {
	case in.GetKey() > math.MaxUint8:
		return nil, status.Error(codes.InvalidArgument, "key must be a uint8")
	case !meta.IsAPIWriteable(key):
		return nil, status.Error(codes.PermissionDenied, "meta key is not writeable via the API")
	case key < meta.UserReserved1 || key > meta.UserReserved3:
		return nil, status.Errorf(codes.Unimplemented, "the key %#x of META is not simulated", key)
	}
	d := a.node.disks.system()
	d.UserMeta[key-meta.UserReserved1] = string(in.GetValue())
	if err := d.save(); err != nil {
		return nil, err
	}
	a.node.publishUserMeta()
	return &machine.MetaWriteResponse{Messages: []*machine.MetaWrite{{}}}, nil
}

// MetaDelete removes one of the keys that MetaWrite takes.
func (a *talosAPI) MetaDelete(ctx context.Context, in *machine.MetaDeleteRequest) (*machine.MetaDeleteResponse, error) {
	before := a.node.disks.system().UserMeta
	if _, err := a.MetaWrite(ctx, &machine.MetaWriteRequest{Key: in.GetKey()}); err != nil {
		return nil, err
	}
	if before == a.node.disks.system().UserMeta {
		return nil, status.Error(codes.NotFound, "meta key not found")
	}
	a.node.drop(runtime.NewMetaKey(runtime.NamespaceName, runtime.MetaKeyTagToID(uint8(in.GetKey()))))
	return &machine.MetaDeleteResponse{Messages: []*machine.MetaDelete{{}}}, nil
}

func (n *node) publishUserMeta() {
	for i, value := range n.disks.system().UserMeta {
		if value != "" {
			key := runtime.NewMetaKey(runtime.NamespaceName, runtime.MetaKeyTagToID(meta.UserReserved1+uint8(i)))
			key.TypedSpec().Value = value
			n.put(key)
		}
	}
}
