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
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// choice is what the add-on's ConfigMap says, and the image that the pod should run. A digest comes from there or from
// this machine's binary, and never from a tag: whoever may push images of the application could move that.
type choice struct {
	present, wanted profile.PodImage
	keyLives        map[string]incluster.KeyLife
	canDelete       string
}

func (c choice) whyPushed() string {
	if c.present.Digest != "" && podimage.ParseBuild(c.wanted.Build).Newer(podimage.ParseBuild(c.present.Build)) {
		return "the pod gets the later build " + c.wanted.Build
	}
	return "the registry has no image for the pod's nodes, so one is pushed"
}

func (i *Installer) current() choice {
	i.mu.Lock()
	defer i.mu.Unlock()
	return *cmp.Or(i.chosen, &choice{})
}

// Facts returns the pod's image, and what the cluster knows of the API keys, which this run may be unable to read.
func (i *Installer) Facts(ctx context.Context, known plan.Known) profile.Pod {
	i.mu.Lock()
	defer i.mu.Unlock()
	e := i.AddOns.Estate
	if i.chosen == nil && clusterAnswers(e, known) && i.AddOns.API != nil {
		c, err := i.chooseUnchecked(ctx, known)
		i.unread = err
		if err == nil { // the other add-ons do not need it
			i.chosen = &c
			i.beginCheck(ctx, c, known)
		}
	}
	c := cmp.Or(i.chosen, &choice{})
	pod := profile.Pod{Registry: i.endpoint(known), Image: c.wanted, KeyLives: map[string]incluster.KeyLife{}}
	maps.Copy(pod.KeyLives, c.keyLives)
	maps.DeleteFunc(pod.KeyLives, func(program string, _ incluster.KeyLife) bool { return e.KeySecrets()[program] == "" })
	return pod
}

// beginCheck asks the registry in the background, because that takes three round trips. Meanwhile the add-ons are
// compared as if it had the image. The caller holds mu.
func (i *Installer) beginCheck(ctx context.Context, c choice, known plan.Known) {
	endpoint := i.endpoint(known)
	lost := make(chan bool, 1)
	i.imageLost = lost

	// The reading that began it may be cancelled, and its choice is still used.
	go func() { lost <- i.lacksImage(context.WithoutCancel(ctx), c.wanted, endpoint) }()
}

// endCheck waits for that answer, and reports whether it has changed the choice.
func (i *Installer) endCheck(ctx context.Context) (changed bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.imageLost == nil {
		return false
	}

	select {
	case changed = <-i.imageLost:
		i.imageLost = nil
	case <-ctx.Done():
	}

	if changed {
		i.chosen.wanted = i.newImage(i.chosen.present)
	}
	return changed
}

func (i *Installer) choose(ctx context.Context, known plan.Known) (choice, error) {
	c, err := i.chooseUnchecked(ctx, known)
	if err == nil && i.lacksImage(ctx, c.wanted, i.endpoint(known)) {
		c.wanted = i.newImage(c.present)
	}
	return c, err
}

func (i *Installer) newImage(present profile.PodImage) profile.PodImage {
	arch := archFor(i.AddOns.Estate, present.Arch)
	_, build, _ := i.binary(arch) // Check reports the error
	return profile.PodImage{Arch: arch, Build: build.String()}
}

// chooseUnchecked assumes that the registry still has the present image.
func (i *Installer) chooseUnchecked(ctx context.Context, known plan.Known) (c choice, err error) {
	cluster, err := i.AddOns.API()
	if err != nil {
		return c, err
	}
	defer cluster.Close()
	var m core.ConfigMap
	err = cluster.Get(ctx, "/api/v1/namespaces/kube-system/configmaps/"+estate.MaintainPod, &m)
	if err != nil && !apierrors.IsNotFound(err) {
		return c, err
	}
	_ = json.Unmarshal([]byte(m.Data[incluster.KeyLivesKey]), &c.keyLives) // up writes it again
	c.canDelete = m.Data["canDelete"]
	c.present = profile.PodImage{Digest: m.Data["digest"], Build: m.Data["build"], Arch: m.Data["arch"]}
	c.wanted = c.present
	if i.AddOns.Estate.PushesPodImage() && !i.keeps(c.present, known) {
		c.wanted = i.newImage(c.present)
	}
	return c, nil
}

// keeps says whether the present image stays. Only a later build replaces one that works.
func (i *Installer) keeps(present profile.PodImage, known plan.Known) bool {
	e := i.AddOns.Estate
	_, namespace := known.Get(blueprint.PodRegistryStep(e))
	if present.Digest == "" || !namespace || archFor(e, present.Arch) != present.Arch {
		return false
	}
	if i.AddOns.Reader {
		return true
	}
	if i.Renew {
		if _, build, err := i.binary(present.Arch); err == nil && build.Newer(podimage.ParseBuild(present.Build)) {
			return false
		}
	}
	return true
}

// lacksImage reports whether the registry certainly lacks an image that was pushed earlier.
func (i *Installer) lacksImage(ctx context.Context, image profile.PodImage, endpoint string) bool {
	if image.Digest == "" || i.AddOns.Reader || !i.AddOns.Estate.PushesPodImage() {
		return false
	}

	quiet := i.API
	quiet.Notice = func(string) {} // the check can outlive its survey
	registry, err := podimage.NewRegistry(quiet, endpoint)
	if err != nil {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	has, err := registry.Has(ctx, image.Digest)
	return err == nil && !has
}

// archFor is the processor of a control plane node. While they differ, that of most of them counts.
func archFor(e *estate.Estate, present string) string {
	count := map[string]int{}
	for _, n := range e.Nodes() {
		if n.Role == estate.RoleControlPlane {
			count[cmp.Or(n.Arch(), "amd64")]++
		}
	}
	return slices.MaxFunc([]string{present, "amd64", estate.ARM}, func(a, b string) int { return count[a] - count[b] })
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
	if i == nil || i.AddOns.Reader || !i.AddOns.Estate.PushesPodImage() || !applies(p) {
		return false, nil
	}
	c := i.current()
	if c.wanted.Digest == "" {
		_, err = podimage.Find(archFor(i.AddOns.Estate, c.present.Arch), i.API.LookupEnv)
	}
	return !i.Restoring && !podimage.Rehearsed(i.API.LookupEnv), err
}

// endpoint returns the address of the pod's registry namespace, or nothing before that exists.
func (i *Installer) endpoint(known plan.Known) string {
	o, _ := known.Get(blueprint.PodRegistryStep(i.AddOns.Estate))
	namespace, _ := o.Spec.(blueprint.Registry)
	return namespace.Endpoint
}
