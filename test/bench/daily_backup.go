package main

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
)

func (r *dailyRegion) createBackup(ctx context.Context) (trial, error) {
	create := r.sampler(ctx, "backup", "create", r.Stage.Env)
	return trial{run: checked(create, func(output string) error { return r.pointExists(ctx, output) })}, nil
}

var takenPoint = regexp.MustCompile(`took the restore point (\S+): an etcd snapshot and (\d+) volume`)

// pointExists checks that backup create has included all claims, and that its restore point can be read.
func (r *dailyRegion) pointExists(ctx context.Context, output string) error {
	point := takenPoint.FindStringSubmatch(output)
	if point == nil || point[2] != strconv.Itoa(r.scale) {
		return fmt.Errorf("backup create took no restore point of %d volumes:\n%s", r.scale, output)
	}
	_, err := r.bastide(ctx, "backup", "show", r.Stage.Env, point[1])
	return err
}

// restoreNamespace deletes the namespace with all claims before each draw.
func (r *dailyRegion) restoreNamespace(ctx context.Context) (trial, error) {
	if _, err := r.bastide(ctx, "backup", "create", r.Stage.Env); err != nil {
		return trial{}, err
	}
	lose := func() error {
		_, err := r.tunnel.kubectl(ctx, "delete", "namespace", storeNamespace, "--timeout", "10m")
		return err
	}
	restore := r.sampler(ctx, "restore", r.Stage.Env, "--namespace", storeNamespace, "--yes")
	return trial{
		run:  r.after(ctx, lose, checked(restore, func(string) error { return r.storesAreBack(ctx) })),
		tidy: func() error { return r.up(ctx) },
	}, nil
}

// storesAreBack checks that all objects exist and all claims are bound, and waits for the pods.
func (r *dailyRegion) storesAreBack(ctx context.Context) error {
	phases, err := r.tunnel.kubectl(ctx, "get", "pvc", "--namespace", storeNamespace,
		"--output", "jsonpath={.items[*].status.phase}")
	if err == nil && !slices.Equal(phases, slices.Repeat([]string{"Bound"}, r.scale)) {
		err = fmt.Errorf("%s should have %d bound claims, but has %v", storeNamespace, r.scale, phases)
	}
	for i := range r.scale {
		_, notReady := r.tunnel.kubectl(ctx, "rollout", "status", "statefulset/"+storeName(i),
			"--namespace", storeNamespace, "--timeout", "5m")
		err = errors.Join(err, notReady, r.hasObjects(ctx, storeNamespace, inertResources, storeName(i), objectsPerStore))
	}
	return err
}
