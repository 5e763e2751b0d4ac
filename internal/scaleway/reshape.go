package scaleway

import (
	"context"
	"errors"
	"fmt"

	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// ErrOldType is a cause of the failure to resize a server: it has been off, and runs again with the type that it had.
var ErrOldType = errors.New("the server runs again with its old type")

// shape is what Scaleway changes only while a server is off.
type shape struct{ kind, group string }

// reshape gives a server another type or placement group. A server that ran stops, changes and starts. After a kill
// the plan shows what is missing, and the server's power.
func (c *Cloud) reshape(ctx context.Context, j job, s *instance.Server, want blueprint.Server) (err error) {
	old := shape{s.CommercialType, orZero(s.PlacementGroup).ID}
	wanted := shape{kind: want.Type}
	if want.PlacementGroup != "" {
		if wanted.group, err = j.id(want.PlacementGroup); err != nil {
			return err
		}
	}
	if old == wanted {
		return nil
	}

	ran := s.State == running || s.State == instance.ServerStateStarting
	if _, err := c.power(ctx, want.Name, s.ID, stopped); err != nil {
		return err
	}
	r := &reshaping{cloud: c, name: want.Name, id: s.ID, has: old}
	if !ran {
		return r.become(ctx, wanted)
	}
	err = r.startAs(ctx, wanted)
	if !noHardware(err) || old.kind == wanted.kind || ctx.Err() != nil {
		return err
	}
	return r.goBack(ctx, old, c.Failed(fmt.Sprintf("the server %s did not become a %s", want.Name, want.Type), err))
}

// reshaping is the work on a server that is off.
type reshaping struct {
	cloud    *Cloud
	name, id string
	has      shape
}

// become takes the server out of its group first, because Scaleway changes no type in one.
func (r *reshaping) become(ctx context.Context, to shape) error {
	if r.has.kind != to.kind {
		if err := r.join(ctx, ""); err != nil {
			return err
		}
		if err := api.AwaitStock(ctx, r.cloud.Caller, r.name, func(ctx context.Context) (string, error) {
			return to.kind, r.update(ctx, &instance.UpdateServerRequest{CommercialType: &to.kind})
		}); err != nil {
			return err
		}
		r.has.kind = to.kind
	}
	return r.join(ctx, to.group)
}

func (r *reshaping) join(ctx context.Context, group string) error {
	if r.has.group == group {
		return nil
	}
	change := &instance.NullableStringValue{Value: group, Null: group == ""}
	if err := r.update(ctx, &instance.UpdateServerRequest{PlacementGroup: change}); err != nil {
		return err
	}
	r.has.group = group
	return nil
}

func (r *reshaping) update(ctx context.Context, req *instance.UpdateServerRequest) error {
	req.Zone, req.ServerID = r.cloud.Zone, r.id
	return r.cloud.Steady(ctx, resources.ForGroup, func(ctx context.Context) error {
		return errOf(r.cloud.instances.UpdateServer(req, scw.WithContext(ctx)))
	})
}

func (r *reshaping) startAs(ctx context.Context, to shape) error {
	if err := r.become(ctx, to); err != nil {
		return err
	}
	return errOf(r.cloud.power(ctx, r.name, r.id, running))
}

// goBack starts the server as it was. It fails in any case, so that no further server stops for the new type.
func (r *reshaping) goBack(ctx context.Context, old shape, refusal error) error {
	told, explained := errors.AsType[*outcome.Error](refusal)
	if !explained {
		return refusal
	}
	err := r.startAs(ctx, old)
	if errors.Is(err, context.Canceled) {
		return err
	}
	if err != nil {
		why, _ := outcome.Explain(r.cloud.Failed("Scaleway refused", err))
		told.Why += "; it is off, because it did not start with its old type either: " + why
		return told
	}
	told.Why += "; it runs again as a " + old.kind
	return told.Because(errors.Join(ErrOldType, told.Err))
}
