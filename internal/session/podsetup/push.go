package podsetup

import (
	"context"
	"errors"
	"time"

	"bastide/internal/addons/profile"
	"bastide/internal/image/podimage"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway/api"
)

// PushFirst makes the step of the pod's registry namespace also push the image. A plan's purchases wait for that step.
// A restore pushes only with the add-on, where a failure does not stop it. The installer may be nil.
func (i *Installer) PushFirst(namespaces run.Executor) run.Func {
	return func(ctx context.Context, a plan.Action, known plan.Known) (plan.Observed, error) {
		o, err := namespaces.Apply(ctx, a, known)
		if i == nil || i.Restoring || a.Op == plan.Delete {
			return o, err
		}

		if c := i.current(); err == nil && c.wanted.Digest == "" {
			namespace, _ := o.Spec.(blueprint.Registry)
			_, err = i.pushBinary(ctx, a.Step.ID, namespace.Endpoint, archFor(i.AddOns.Estate, c.installed.Arch))
		}

		// The advice applies to a failure of either the namespace or the push.
		if failure, ok := errors.AsType[*outcome.Error](err); ok && ctx.Err() == nil {
			failure.Do = failure.Do.And(advice.Sayf("to go on without the pod, set maintenance.inCluster to false in the "+
				"file; restore points and alerts then need `%s` on another machine", advice.Bastide("maintain", advice.Env)))
		}
		return o, err
	}
}

// maxRetries is enough to outlast the restart of an API server.
const maxRetries = 30

// push pushes the wanted image, unless it is already installed. It reports whether the pod gets a different image.
func (i *Installer) push(ctx context.Context, known plan.Known) (replaced bool, err error) {
	c, err := i.choose(ctx, known) // a restore may have replaced the ConfigMap since the survey
	for try := 0; err != nil && try < maxRetries; try++ {
		if api.Sleep(ctx, 2*time.Second) != nil {
			break
		}
		c, err = i.choose(ctx, known)
	}
	if err != nil {
		return false, err
	}

	needsPush := c.wanted.Digest == "" && i.AddOns.Estate.PushesPodImage()
	if needsPush {
		c.wanted.Digest, err = i.pushBinary(ctx, Step, i.endpoint(known), c.wanted.Arch)
		if err != nil {
			return false, err
		}
	}

	i.mu.Lock()
	defer i.mu.Unlock()
	i.chosen = &c
	return needsPush && c.wanted.Digest != c.installed.Digest, nil
}

// pushBinary pushes the image for an architecture, unless this run has done so. It shows its progress at a step.
func (i *Installer) pushBinary(ctx context.Context, step, endpoint, arch string) (digest string, err error) {
	if i.pushed.Arch == arch {
		return i.pushed.Digest, nil
	}

	path, _, err := i.binary(arch)
	if err != nil {
		return "", err
	}

	registry, err := podimage.NewRegistry(i.API, endpoint)
	if err != nil {
		return "", err
	}

	digest, err = registry.Push(ctx, path, arch, func(text string) { i.AddOns.Step(step, text) })
	if err != nil {
		return digest, err
	}

	i.pushed = profile.PodImage{Arch: arch, Digest: digest}
	return digest, nil
}

// prune deletes older images from the registry. It keeps the previous one, to which recent etcd snapshots refer.
func (i *Installer) prune(ctx context.Context, known plan.Known) {
	c := i.current()
	registry, err := podimage.NewRegistry(i.API, i.endpoint(known))
	if err == nil {
		err = registry.Prune(ctx, c.wanted.Digest, c.installed.Digest)
	}
	if err != nil && ctx.Err() == nil {
		i.Notice("older images of maintain stay in the registry: " + err.Error())
	}
}
