package probe

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"bastide/internal/estate/iam"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
)

// deniedKey is a key of the cluster that bastide iam denies the deletion of servers.
type deniedKey struct {
	program string
	scaleway.ServerTrial
}

// serverDeletion may delete the probe's Instance, so it is the last to use it. It needs no answer from Talos.
func serverDeletion(ctx context.Context, l *lab) (answer, error) {
	l.waitFor(ctx, "public-boot", "console", "group-rule", "standby-detach")
	m, err := l.bootInstance(ctx, Instance)
	if m.server == "" {
		return answer{}, err
	}
	node := l.public.node(Instance)
	own := scaleway.ServerTrial{Cloud: l.public.Cloud,
		Server: scaleway.Item{Kind: blueprint.KindServer, Name: node.Name, CloudID: m.server, Zone: node.Zone}}
	keys, err := l.deniedKeys(ctx, own.Server)
	if err != nil {
		return answer{}, err
	}

	for _, k := range keys {
		switch err := k.Change(ctx); {
		case api.Forbidden(err):
			return answer{seen: "the key " + k.program + " may not read or change an Instance", blocks: true,
				otherwise: fmt.Sprintf("the cluster cannot attach volumes or reboot workers; run `%s`, "+
					"and if that changes nothing, delete the policies of IAM whose names end in -deny", renewCluster)}, nil
		case err != nil:
			return answer{}, k.Cloud.Failed("could not change an Instance", err)
		}
	}

	// An Instance that a failed experiment has left off cannot be terminated, but its deletion can still answer.
	by, unclear := firstAllowed(ctx, keys, deniedKey.Terminate)
	if by == "" {
		if err := own.Stop(ctx); err != nil {
			return answer{}, err
		}
		by, err = firstAllowed(ctx, keys, deniedKey.Delete)
	}
	if by != "" {
		l.forget(l.public.nodeStep(blueprint.KindServer, Instance).ID)
		_ = own.AwaitGone(ctx) // the teardown reports one that stays
		return wrong("the key %s deleted an Instance", by)
	}
	if err = cmp.Or(err, unclear); err != nil {
		return answer{}, own.Cloud.Failed("could not try to delete an Instance", err)
	}
	return holds("each key changed an Instance, and was denied both ways to delete it")
}

// deniedKeys opens the keys. One that may not even list volumes from this machine would prove nothing by a denial.
func (l *lab) deniedKeys(ctx context.Context, server scaleway.Item) (keys []deniedKey, err error) {
	for _, a := range iam.Needed(l.file) {
		if a.Denied.Set == "" {
			continue
		}
		program := strings.TrimPrefix(a.Name, l.file.Name+"-")
		theirs, err := l.withKey(ctx, program)
		if err != nil {
			return nil, err
		}
		if theirs.Cloud.Try(ctx, scaleway.BlockStorage) != nil {
			return nil, inconclusiveError("the key " + program + " cannot list volumes from this machine")
		}
		keys = append(keys, deniedKey{program, scaleway.ServerTrial{Cloud: theirs.Cloud, Server: server}})
	}
	if keys == nil {
		return nil, inconclusiveError("the file gives the cluster no key that may change Instances")
	}
	return keys, nil
}

// firstAllowed names the first key whose call succeeds. Without one, it returns any failure that was no denial.
func firstAllowed(
	ctx context.Context, keys []deniedKey, call func(deniedKey, context.Context) error,
) (program string, unclear error) {
	for _, k := range keys {
		switch err := call(k, ctx); {
		case err == nil:
			return k.program, nil
		case !api.Forbidden(err):
			unclear = err
		}
	}
	return "", unclear
}
