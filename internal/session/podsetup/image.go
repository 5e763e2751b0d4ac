package podsetup

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"os"
	"slices"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/image/podimage"
	"bastide/internal/incluster"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// choice holds what the add-on's ConfigMap says, and the image that the maintenance pod should run. A digest comes from
// that ConfigMap or from this machine's binary. It never comes from a tag, which anyone who is allowed to push the
// application's images could move.
type choice struct {
	installed, wanted profile.PodImage
	keyLives          map[string]incluster.KeyLife
	canDelete         string
}

func (c choice) whyPushed() string {
	if c.installed.Digest != "" && podimage.ParseBuild(c.wanted.Build).Newer(podimage.ParseBuild(c.installed.Build)) {
		return "the pod gets the later build " + c.wanted.Build
	}
	return "the registry has no image for the pod's nodes, so one is pushed"
}

func (i *Installer) current() choice {
	i.mu.Lock()
	defer i.mu.Unlock()

	if i.chosen == nil {
		return choice{}
	}
	return *i.chosen
}

// Facts returns the pod's image, and what the cluster knows of the API keys, which this run may be unable to read.
func (i *Installer) Facts(ctx context.Context, known plan.Known) profile.Pod {
	i.mu.Lock()
	defer i.mu.Unlock()

	e := i.AddOns.Estate
	if i.chosen == nil && clusterAnswers(e, known) && i.AddOns.API != nil {
		c, err := i.chooseUnchecked(ctx, known)
		i.chooseErr = err
		if err == nil { // Observe reports an error for this add-on alone, because the others need no image
			i.chosen = &c
			i.beginCheck(ctx, c, known)
			i.beginRecord(context.WithoutCancel(ctx))
		}
	}

	c := cmp.Or(i.chosen, &choice{})
	pod := profile.Pod{Registry: i.endpoint(known), Image: c.wanted, KeyLives: map[string]incluster.KeyLife{}}
	maps.Copy(pod.KeyLives, c.keyLives)
	maps.DeleteFunc(pod.KeyLives, func(program string, _ incluster.KeyLife) bool { return e.KeySecrets()[program] == "" })
	return pod
}

// beginCheck asks the registry in the background whether it still stores the image, because that takes three round
// trips. Meanwhile the add-ons are compared as if it did. The caller holds mu.
func (i *Installer) beginCheck(ctx context.Context, c choice, known plan.Known) {
	endpoint := i.endpoint(known)
	answer := make(chan imageCheck, 1)
	i.imageAnswer = answer

	// The reading that began it may be cancelled, and its choice is still used.
	go func() { answer <- i.checkImage(context.WithoutCancel(ctx), c.wanted, endpoint) }()
}

// endCheck waits for that answer, and reports whether it has changed the choice.
func (i *Installer) endCheck(ctx context.Context) (changed bool) {
	i.mu.Lock()
	defer i.mu.Unlock()

	if i.imageAnswer == nil {
		return false
	}

	select {
	case check := <-i.imageAnswer:
		changed = check.lost
		i.registryErr = check.err
		i.imageAnswer = nil
	case <-ctx.Done():
	}

	if changed {
		i.chosen.wanted = i.newImage(i.chosen.installed)
	}
	return changed
}

// choose returns the image that the pod should run, which is a new one if the registry has lost the installed one.
func (i *Installer) choose(ctx context.Context, known plan.Known) (choice, error) {
	c, err := i.chooseUnchecked(ctx, known)
	if err != nil {
		return c, err
	}

	if i.checkImage(ctx, c.wanted, i.endpoint(known)).lost {
		c.wanted = i.newImage(c.installed)
	}
	return c, nil
}

// newImage describes the image that this machine would push. It has no digest yet.
func (i *Installer) newImage(installed profile.PodImage) profile.PodImage {
	arch := archFor(i.AddOns.Estate, installed.Arch)
	_, build, _ := i.binary(arch) // Check reports the error
	return profile.PodImage{Arch: arch, Build: build.String()}
}

// chooseUnchecked is like choose, but assumes that the registry still stores the installed image.
func (i *Installer) chooseUnchecked(ctx context.Context, known plan.Known) (c choice, err error) {
	cluster, err := i.AddOns.API()
	if err != nil {
		return c, err
	}
	defer cluster.Close()

	var m core.ConfigMap
	err = cluster.Get(ctx, kube.ConfigMaps.In("kube-system").Named(estate.MaintainPod), &m)
	if err != nil && !apierrors.IsNotFound(err) {
		return c, err
	}

	_ = json.Unmarshal([]byte(m.Data[incluster.KeyLivesKey]), &c.keyLives) // up writes it again
	c.canDelete = m.Data["canDelete"]
	c.installed = profile.PodImage{Digest: m.Data["digest"], Build: m.Data["build"], Arch: m.Data["arch"]}

	c.wanted = c.installed
	if i.AddOns.Estate.PushesPodImage() && !i.keeps(c.installed, known) {
		c.wanted = i.newImage(c.installed)
	}
	return c, nil
}

// keeps reports whether the installed image is kept. Only a later build replaces one that works.
func (i *Installer) keeps(installed profile.PodImage, known plan.Known) bool {
	e := i.AddOns.Estate
	_, hasNamespace := known.Get(blueprint.PodRegistryStep(e))
	if installed.Digest == "" || !hasNamespace || archFor(e, installed.Arch) != installed.Arch {
		return false
	}
	if i.AddOns.Reader || !i.Renew {
		return true
	}

	_, build, err := i.binary(installed.Arch)
	if err != nil {
		return true // there is no binary to replace it with
	}
	return !build.Newer(podimage.ParseBuild(installed.Build))
}

// imageCheck is the registry's answer about an image that was pushed earlier.
type imageCheck struct {
	lost bool // the registry certainly lacks it
	err  error
}

// checkImage asks the registry whether it still stores an image.
func (i *Installer) checkImage(ctx context.Context, image profile.PodImage, endpoint string) imageCheck {
	if image.Digest == "" || i.AddOns.Reader || !i.AddOns.Estate.PushesPodImage() {
		return imageCheck{}
	}

	quiet := i.API
	quiet.Notice = func(string) {} // the check can outlive its survey
	registry, err := podimage.NewRegistry(quiet, endpoint)
	if err != nil {
		return imageCheck{err: err}
	}

	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	has, err := registry.Has(ctx, image.Digest)
	return imageCheck{lost: err == nil && !has, err: err}
}

// archFor returns the architecture of most control plane nodes. In a tie, the installed one is kept.
func archFor(e *estate.Estate, installed string) string {
	count := map[string]int{}
	for _, n := range e.Nodes() {
		if n.Role == estate.RoleControlPlane {
			count[cmp.Or(n.Arch(), "amd64")]++
		}
	}

	candidates := []string{installed, "amd64", estate.ARM}
	return slices.MaxFunc(candidates, func(a, b string) int { return count[a] - count[b] })
}

// binary finds the pod's program. A simulated region runs its own if it cannot run that of the image.
func (i *Installer) binary(arch string) (path string, build podimage.Build, err error) {
	own := podimage.Own(i.API.UserAgent)
	path, err = podimage.Find(arch, i.API.LookupEnv)
	if err == nil {
		return path, podimage.BuildOf(path, own), nil
	}

	if podimage.Rehearsed(i.API.LookupEnv) {
		path, err = os.Executable()
	}
	return path, own, err
}

// Check says why this machine cannot make the image that a plan needs, and whether that stops the plan. The installer
// may be nil.
func (i *Installer) Check(p plan.Plan) (blocks bool, err error) {
	if i == nil || i.AddOns.Reader {
		return false, nil
	}
	if !i.AddOns.Estate.PushesPodImage() || !applies(p) {
		return false, nil
	}

	c := i.current()
	if c.wanted.Digest == "" {
		_, err = podimage.Find(archFor(i.AddOns.Estate, c.installed.Arch), i.API.LookupEnv)
	}
	return !i.Restoring && !podimage.Rehearsed(i.API.LookupEnv), err
}

// endpoint returns the address of the pod's registry namespace, or nothing before that exists.
func (i *Installer) endpoint(known plan.Known) string {
	o, _ := known.Get(blueprint.PodRegistryStep(i.AddOns.Estate))
	namespace, _ := o.Spec.(blueprint.Registry)
	return namespace.Endpoint
}
