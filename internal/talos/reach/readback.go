package reach

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	cosi "github.com/cosi-project/runtime/api/v1alpha1"
	"github.com/cosi-project/runtime/pkg/resource"
	"github.com/cosi-project/runtime/pkg/state"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	configpb "github.com/siderolabs/talos/pkg/machinery/api/resource/config"
	configres "github.com/siderolabs/talos/pkg/machinery/resources/config"
	"google.golang.org/protobuf/proto"

	"bastide/internal/talos/config"
)

// Texts are the configurations of a node, as it sent them.
type Texts struct {
	Active    []byte // running; secret
	Persisted []byte // on disk; differs from active after a staged or tried change; secret

	Unknown, UnknownPersisted config.Unknown // set aside from those two

	Told    bool      // the node has told persisted; otherwise it is taken for active
	Tried   bool      // active is only tried
	Changed time.Time // when active last changed, by the node's clock
}

// Holding is the configuration that a node has.
type Holding struct {
	Texts
	Digest string // of active
	Staged bool   // what is on disk is not what runs
}

// Configuration reads the node's configuration, with a digest to compare with the wanted one.
func (s *Session) Configuration(ctx context.Context, wanted config.Rendered) (Holding, error) {
	t, err := s.Configurations(ctx)
	if err != nil {
		return Holding{}, err
	}
	h, err := t.Holding(wanted)
	return h, s.Clean(err)
}

// Configurations lists both in one request and does not parse them: that takes longer than the
// request, and most are as bastide sent them.
func (s *Session) Configurations(ctx context.Context) (Texts, error) {
	if s.Reader {
		return Texts{}, ErrReader
	}
	list, err := Read(ctx, s, func(ctx context.Context) (resource.List, error) {
		return s.COSI.List(ctx,
			resource.NewMetadata(configres.NamespaceName, configres.MachineConfigType, "", resource.VersionUndefined),
			state.WithListUnmarshalOptions(state.WithSkipProtobufUnmarshal()))
	})
	if err != nil {
		return Texts{}, fmt.Errorf("read machine configuration: %w", err)
	}
	var t Texts
	var active, persisted *resource.Metadata
	for _, r := range list.Items {
		text, err := configText(r)
		if err != nil {
			return t, fmt.Errorf("read machine configuration: %w", err)
		}
		switch r.Metadata().ID() {
		case configres.ActiveID:
			t.Active = text
			active = r.Metadata()
		case configres.PersistentID:
			t.Persisted = text
			persisted = r.Metadata()
		}
	}
	if t.Active == nil {
		return t, errors.New("read machine configuration: the node has none that is active")
	}
	t.Told = persisted != nil
	t.Tried = t.tries(active, persisted)
	t.Changed = active.Updated()
	if !t.Told {
		t.Persisted = t.Active
	}
	same := bytes.Equal(t.Active, t.Persisted)
	t.Active, t.Unknown = config.SplitUnknown(t.Active)
	if same {
		t.Persisted, t.UnknownPersisted = t.Active, t.Unknown
	} else {
		t.Persisted, t.UnknownPersisted = config.SplitUnknown(t.Persisted)
	}
	return t, nil
}

// RawSpec reads a resource whose type Talos's library may lack, in its encoding as a protocol buffer.
func RawSpec(ctx context.Context, s *Session, which resource.Pointer) ([]byte, error) {
	return Read(ctx, s, func(ctx context.Context) ([]byte, error) {
		r, err := s.COSI.Get(ctx, which, state.WithGetUnmarshalOptions(state.WithSkipProtobufUnmarshal()))
		if err != nil {
			return nil, err
		}
		return protoSpec(r)
	})
}

func protoSpec(r resource.Resource) ([]byte, error) {
	raw, ok := r.(interface {
		Marshal() (*cosi.Resource, error)
	})
	if !ok {
		return nil, fmt.Errorf("it came as %T", r)
	}
	wire, err := raw.Marshal()
	return wire.GetSpec().GetProtoSpec(), err
}

func configText(r resource.Resource) ([]byte, error) {
	wire, err := protoSpec(r)
	if err != nil {
		return nil, err
	}
	var spec configpb.MachineConfigSpec
	if err := proto.Unmarshal(wire, &spec); err != nil {
		return nil, err
	}
	if len(spec.GetYamlMarshalled()) == 0 {
		return nil, errors.New("it is empty")
	}
	return spec.GetYamlMarshalled(), nil
}

// Holding adds the digest, and whether a change is staged.
func (t Texts) Holding(wanted config.Rendered) (h Holding, err error) {
	h.Texts = t
	if h.Digest, err = wanted.DigestOf(t.Active); err != nil || bytes.Equal(t.Active, t.Persisted) {
		return h, err
	}
	next, err := wanted.DigestOf(t.Persisted)
	h.Staged = next != h.Digest
	return h, err
}

// Service is the state of one Talos service.
type Service struct {
	State   string // Preparing, Running...; empty when the node has no such service
	Message string // the last thing it said
	Healthy bool   // by Talos's health check
}

func (v Service) String() string {
	if v.State == "" {
		return "not there yet"
	}
	if v.Message == "" {
		return v.State
	}
	return v.State + " (" + v.Message + ")"
}

// Service reads the state of one service.
func (s *Session) Service(ctx context.Context, id string) (Service, error) {
	list, err := Ask(ctx, s, s.Machine.ServiceList)
	if err != nil {
		return Service{}, err
	}
	for _, m := range list.GetMessages() {
		for _, v := range m.GetServices() {
			if v.GetId() != id {
				continue
			}
			out := Service{State: v.GetState(), Healthy: v.GetHealth().GetHealthy()}
			if events := v.GetEvents().GetEvents(); len(events) > 0 {
				out.Message = events[len(events)-1].GetMsg()
			}
			if h := v.GetHealth(); out.State == "Running" && !out.Healthy && !h.GetUnknown() && h.GetLastMessage() != "" {
				out.Message = h.GetLastMessage() // newer than the last event: only a change of health is one
			}
			return out, nil
		}
	}
	return Service{}, nil
}

// Version is the Talos version that a node runs, such as v1.13.5.
func (s *Session) Version(ctx context.Context) (string, error) {
	v, err := Ask(ctx, s, s.Machine.Version)
	if err != nil {
		return "", err
	}
	if len(v.GetMessages()) == 0 {
		return "", errors.New("the node did not say its version")
	}
	return v.GetMessages()[0].GetVersion().GetTag(), nil
}

// BootID changes with every boot.
func (s *Session) BootID(ctx context.Context) (string, error) {
	return s.File(ctx, "/proc/sys/kernel/random/boot_id")
}

// File is a short file of the node, without the space around it.
func (s *Session) File(ctx context.Context, path string) (string, error) {
	text, err := TextOf(ctx, s, func(ctx context.Context) (Parts, error) {
		return s.Machine.Read(ctx, &machine.ReadRequest{Path: path})
	})
	return strings.TrimSpace(text), err
}

// tries says whether the active configuration came from a try. A node that has booted tells what it has stored only
// after the next change, so persisted may be nil. Until then, only tries and their ends count the version up from 1.
func (t Texts) tries(active, persisted *resource.Metadata) bool {
	if persisted == nil {
		return active.Version().Value()%2 == 0
	}
	return !bytes.Equal(t.Active, t.Persisted) && active.Updated().After(persisted.Updated())
}

// Settled are the configurations as they will be after a try.
func (t Texts) Settled() Texts {
	if t.Tried {
		t.Active, t.Unknown = t.Persisted, t.UnknownPersisted
	}
	return t
}
