package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
)

// helmNamespace has Helm's own release of the chart that the estate's add-ons use.
const helmNamespace = "by-helm"

// release returns a row in which up, with these flags, and Helm each roll out a new image.
func release(flags ...string) func(*dailyRegion, context.Context) (trial, error) {
	return func(r *dailyRegion, ctx context.Context) (trial, error) {
		env := r.Stage.Env
		shop := shopName(0)
		upgrade := []string{"upgrade", "shop", filepath.Join(env, "shop"), "--namespace", helmNamespace, "--wait"}
		install := r.tunnel.sampler(ctx, "helm", slices.Concat(upgrade, []string{"--install", "--create-namespace"})...)
		if _, err := install(); err != nil {
			return trial{}, err
		}

		up := r.sampler(ctx, append([]string{"up", env, "--yes"}, flags...)...)
		helm := r.tunnel.sampler(ctx, "helm", append(upgrade, "--values", filepath.Join(r.Stage.Dir, "helm.yaml"))...)
		return trial{
			run:    r.withNewImage(ctx, env, shop, shop, up),
			beside: r.withNewImage(ctx, r.Stage.Dir, "helm", helmNamespace, helm),
			tidy: func() error {
				_, err := r.tunnel.kubectl(ctx, "delete", "namespace", helmNamespace)
				return errors.Join(err, r.up(ctx)) // a baseline without these flags has not applied the last image
			},
		}, nil
	}
}

// withNewImage returns a draw that writes a new image into a values file, and checks that the command has released it.
func (r *dailyRegion) withNewImage(ctx context.Context, folder, values, namespace string, command draw) draw {
	return func() (sample, error) {
		r.releases++
		image := shopImage(r.releases)
		if err := writeBeside(folder, values, imageValues(image)); err != nil {
			return sample{}, err
		}
		return checked(command, func(string) error { return r.runsImage(ctx, namespace, image) })()
	}
}

// podStates prints IMAGE=READY for each pod that is not being deleted.
const podStates = `go-template={{range .items}}{{if not .metadata.deletionTimestamp}}` +
	`{{(index .spec.containers 0).image}}=` +
	`{{range .status.conditions}}{{if eq .type "Ready"}}{{.status}}{{end}}{{end}} {{end}}{{end}}`

// runsImage does not wait, because the command has to.
func (r *dailyRegion) runsImage(ctx context.Context, namespace, image string) error {
	pods, err := r.tunnel.kubectl(ctx, "get", "pods", "--namespace", namespace, "--output", podStates)
	if err != nil {
		return err
	}
	if ready := image + "=True"; !slices.Equal(pods, []string{ready, ready}) {
		return fmt.Errorf("%s should have two ready pods of %s, but has %v", namespace, image, pods)
	}
	return nil
}
