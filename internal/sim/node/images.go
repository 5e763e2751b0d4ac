package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// notFoundTime is how long Talos repeats the pull of an image that no registry has.
const notFoundTime = 130 * time.Second

// mostPatches is more patch releases than any minor version of Kubernetes has had.
const mostPatches = 30

// exists says whether the registries have an image. They have every possible release of
// Kubernetes, and all other images.
func exists(ref string) bool {
	if !slices.Contains(append([]string{"kubelet", "kube-proxy"}, staticPods...), programOf(ref)) {
		return true
	}
	release, _, _ := strings.Cut(imageTag(ref), "-") // or one of its candidates
	parts := strings.Split(strings.TrimPrefix(release, "v"), ".")
	if len(parts) != 3 {
		return false
	}
	patch, err := strconv.Atoi(parts[2])
	return err == nil && patch < mostPatches
}

// programOf is the last part of an image's name, such as kube-apiserver.
func programOf(ref string) string {
	name, _, _ := strings.Cut(ref[strings.LastIndexByte(ref, '/')+1:], ":")
	return name
}

// fetch pulls an image once, if the node does not have it.
func (n *node) fetch(ctx context.Context, ref string) error {
	n.mu.Lock()
	have := slices.Contains(n.images, ref)
	n.mu.Unlock()
	switch _, registered := n.systemOfImage(ref); {
	case have:
		return nil
	case !n.defaultRoute():
		return fmt.Errorf("failed to pull image %q: dial tcp: network is unreachable", ref)
	case !exists(ref) || !registered:
		return fmt.Errorf("failed to pull image %q: failed to resolve image: %s: %w", ref, ref, errNoImage)
	}
	if get := n.farm.opt.Kubernetes; get != nil && slices.Contains(staticPods, programOf(ref)) {
		if _, err := get(ctx, imageTag(ref)); err != nil {
			return fmt.Errorf("failed to pull image %q: %w: %w", ref, errNoImage, err)
		}
	}
	if err := n.delay(ctx, imagePullTime); err != nil {
		return err
	}
	n.mu.Lock()
	n.images = append(n.images, ref)
	n.mu.Unlock()
	return nil
}

var errNoImage = errors.New("not found")

// pull pulls an image as services and pods do. It repeats the pull of a missing image for
// a while.
func (n *node) pull(ctx context.Context, ref string) error {
	err := n.fetch(ctx, ref)
	if err != nil && ctx.Err() == nil {
		if late := n.delay(ctx, notFoundTime); late != nil {
			return late
		}
		err = n.fetch(ctx, ref)
	}
	return err
}
