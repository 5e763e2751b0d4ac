package addons

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/chart"
	"bastide/internal/addons/hooks"
	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// hookRun is the annotation that marks the objects of hooks with their run. A rollout that continues after an
// interruption reads it, so that it does not start a hook twice.
const hookRun = "bastide/hook-run"

// runHooks runs the hooks of an event one after the other, as Helm does. Unlike Helm, it deletes nothing
// after a failure, so that the logs can be read.
func (r *rollout) runHooks(ctx context.Context, event chart.Event) error {
	p := &r.has.hooks
	if p.Due == "" || slices.Contains(p.Done, string(event)) {
		return nil
	}
	for _, h := range p.Pending(r.chart(), event) {
		if err := r.startHook(ctx, event, h); err != nil {
			return err
		}
		if !hooks.RunsOnce(h.Object) {
			continue
		}
		if err := r.awaitHook(ctx, event, h); err != nil {
			return err
		}
		p.Done = append(slices.Clip(p.Done), hooks.Name(event, h))
		if err := r.save(ctx); err != nil {
			return err
		}
	}
	for _, h := range slices.Backward(chart.At(r.hooks, event)) {
		if slices.Contains(h.Policies, chart.Succeeded) && !r.ordinary(h.Object) {
			if err := r.deleteHook(ctx, h, func(*kube.Object) bool { return true }); err != nil {
				return err
			}
		}
	}
	p.Done = append(slices.Clip(p.Done), string(event))
	p.Release = ""
	return r.save(ctx)
}

// finishHooks runs the post-install or post-upgrade hooks. It waits only a while for the chart's objects first, because
// Helm does not wait for them at all, and so some objects become ready only through such a hook.
func (r *rollout) finishHooks(ctx context.Context) error {
	p := &r.has.hooks
	if len(r.hooks) == 0 {
		return nil
	}
	if len(p.Pending(r.chart(), p.Due.After())) > 0 {
		if err := r.awaitAWhile(ctx, r.objects); err != nil {
			return err
		}
	}
	if err := r.runHooks(ctx, p.Due.After()); err != nil {
		return err
	}
	*p = hooks.Progress{Release: cmp.Or(p.Toward, p.Release), AtRemoval: p.AtRemoval}
	err := r.Insist(ctx, inventoryOf(r.name), "was not written", forAnswer, func(ctx context.Context) (err error) {
		p.Namespace, err = r.namespaceOf(ctx, r.api, r.addOn)
		return err
	})
	if err != nil {
		return err
	}
	return r.save(ctx)
}

// ordinary reports whether an add-on also has the hook's object as an ordinary object, which must not be deleted.
func (r *rollout) ordinary(hook *kube.Object) bool {
	key := object.RefOf(hook).Key()
	return slices.ContainsFunc(r.all, func(a addOn) bool {
		return slices.ContainsFunc(a.objects, func(o *kube.Object) bool {
			return o.GetName() == key.Name && object.RefOf(o).Key() == key
		})
	})
}

// startHook creates the object of a hook. If an interrupted attempt has started the hook, it keeps running; if it
// has failed, it is created again.
func (r *rollout) startHook(ctx context.Context, event chart.Event, h chart.Hook) error {
	if r.ordinary(h.Object) {
		return r.CreateMissing(ctx, []*kube.Object{h.Object})
	}
	o := h.Object.DeepCopy()
	mark := string(event) + " " + r.has.hooks.Run
	lasting(o)
	if err := unstructured.SetNestedField(o.Object, mark, "metadata", "annotations", hookRun); err != nil {
		return err
	}
	err := r.deleteHook(ctx, h, func(have *kube.Object) bool {
		if have.GetAnnotations()[hookRun] == mark {
			_, failed := hooks.Ended(have)
			return failed || have.GetDeletionTimestamp() != nil
		}
		return hooks.IsRenewed(h)
	})
	if err == nil {
		err = r.awaitProviders(ctx, r.dependencies.awaited(r.name, o))
	}
	if err == nil {
		err = r.put(ctx, o)
	}
	if _, is := object.Defines(o); is && err == nil {
		err = r.await(ctx, []*kube.Object{o})
	}
	return err
}

// deleteHook deletes the object of a hook if spent returns true for it, and waits until it is gone. It never deletes an
// object that holds data, or one that is neither bastide's nor a hook that Helm has left.
func (r *rollout) deleteHook(ctx context.Context, h chart.Hook, spent func(have *kube.Object) bool) error {
	return r.Insist(ctx, h.Object, "was not deleted", forReady, func(ctx context.Context) error {
		have, err := r.api.Find(ctx, h.Object)
		if err != nil || have == nil {
			return err
		}
		if (!hooks.Is(have) && !object.IsManaged(have)) || hooks.HoldsData(have) || !spent(have) {
			return nil
		}
		err = r.clear(ctx, have)
		if still, unread := r.api.Find(ctx, have); unread == nil && still == nil {
			return nil
		}
		return err
	})
}

// awaitHook waits for the end of a hook that is a Job or a Pod, and returns an error if the hook fails.
func (r *rollout) awaitHook(ctx context.Context, event chart.Event, h chart.Hook) error {
	r.starting.Add(1)
	defer r.starting.Add(-1)
	o := object.RefOf(h.Object)
	logs := advice.Sayf("read its logs with `%s`",
		advice.Kubectl("logs", "--namespace", o.Namespace, o.Resource()+"/"+o.Name, "--all-containers"))
	var failure error
	began := time.Now()
	unfinished := "(" + string(event) + " hook) has not finished"
	err := r.Insist(ctx, h.Object, unfinished, r.forStart(), func(ctx context.Context) error {
		have, err := r.api.Find(ctx, h.Object)
		if err != nil {
			return err
		}
		what := fmt.Sprintf("the add-on %s: its %s failed", r.name, hooks.Name(event, h))
		if have == nil {
			failure = outcome.Fail(what, "it was deleted before it had finished",
				advice.Sayf("run `%s` again, which starts it again", advice.Up()))
			return nil
		}
		done, failed := hooks.Ended(have)
		if done && !failed {
			return nil
		}
		hadItsChance := failed || time.Since(began) > besideObstacle
		if failure = r.obstacleOfHook(ctx, have, hooks.Name(event, h), hadItsChance); failure != nil {
			return nil
		}
		cause := r.hidden(r.everything()...).From(hookTrouble(ctx, r.api, have))
		cause += r.podSecurityAdvice(have, cause)
		if failed {
			retry := advice.Sayf("correct the cause, then run `%s` again, which runs the hook again", advice.Up())
			failure = outcome.Fail(what, cause, logs.And(retry))
			return nil
		}
		return r.waiting(ctx, cause)
	})
	if late, ok := errors.AsType[*outcome.Error](err); ok && !errors.Is(err, errNoStorage) {
		late.Do = logs.And(advice.Sayf("`%s` waits for it again, or starts it again if the add-on has changed",
			advice.Up()))
	}
	if err != nil {
		return err
	}
	return failure
}

// hookTrouble is what Kubernetes says of a hook that has not succeeded.
func hookTrouble(ctx context.Context, api *kube.Client, have *kube.Object) string {
	text := "it still runs"
	if _, failed := hooks.Ended(have); failed {
		text = "it ended with an error"
	}
	for _, cause := range []string{causeOfWait(ctx, api, have), lastExit(ctx, api, have)} {
		if cause != "" {
			text += "; " + cause
		}
	}
	return text
}

// lastExit says how a container of a hook has failed.
func lastExit(ctx context.Context, api *kube.Client, have *kube.Object) (text string) {
	pods, _ := podsOfRun(ctx, api, have) // they only add detail
	for _, p := range pods {
		for _, c := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses) {
			if end := c.State.Terminated; end != nil && end.ExitCode != 0 {
				text = fmt.Sprintf("container %s of pod %s ended with exit code %d (%s)", c.Name, p.Name, end.ExitCode, end.Reason)
			}
		}
	}
	return text
}
