package node

import (
	"context"
	"sync"

	"github.com/cosi-project/runtime/pkg/resource"
	"github.com/cosi-project/runtime/pkg/resource/protobuf"
	"github.com/cosi-project/runtime/pkg/state"
)

// encodedState serves a node's resources to its API, and encodes each version only once. Real nodes have their own
// processors for that work, but simulated ones share the host's.
type encodedState struct {
	state.CoreState
	last sync.Map // *protobuf.Resource, by resourceName
}

type resourceName struct {
	namespace resource.Namespace
	kind      resource.Type
	id        resource.ID
}

// Get returns one resource, encoded.
func (s *encodedState) Get(ctx context.Context, p resource.Pointer, o ...state.GetOption) (resource.Resource, error) {
	r, err := s.CoreState.Get(ctx, p, o...)
	if err != nil {
		return nil, err
	}
	return s.encode(r)
}

// List returns the resources of a kind, encoded.
func (s *encodedState) List(ctx context.Context, k resource.Kind, o ...state.ListOption) (resource.List, error) {
	list, err := s.CoreState.List(ctx, k, o...)
	if err != nil {
		return resource.List{}, err
	}

	for i, r := range list.Items {
		if list.Items[i], err = s.encode(r); err != nil {
			return resource.List{}, err
		}
	}
	return list, nil
}

// encode returns a resource in the form that the API sends.
func (s *encodedState) encode(r resource.Resource) (resource.Resource, error) {
	now := r.Metadata()
	name := resourceName{now.Namespace(), now.Type(), now.ID()}
	if stored, known := s.last.Load(name); known {
		last := stored.(*protobuf.Resource)
		if sameVersion(last.Metadata(), now) {
			return last, nil
		}
	}

	encoded, err := protobuf.FromResource(r)
	if err != nil {
		return nil, err
	}
	s.last.Store(name, encoded)
	return encoded, nil
}

// sameVersion also compares the times of creation, because the versions of a recreated resource begin again at 1.
func sameVersion(a, b *resource.Metadata) bool {
	return a.Version().Equal(b.Version()) && a.Created().Equal(b.Created())
}
