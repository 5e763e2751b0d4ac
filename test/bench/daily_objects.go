package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

const (
	newConfigMaps = 2000
	bulk          = "bulk" // names the add-ons of these rows and their namespace
)

// applyConfigMaps lets up and kubectl apply the same file, each to its own namespace, which exists and is empty.
func (r *dailyRegion) applyConfigMaps(ctx context.Context) (trial, error) {
	const byKubectl = "by-kubectl"
	env := r.Stage.Env
	if _, err := r.tunnel.kubectl(ctx, "create", "namespace", byKubectl); err != nil {
		return trial{}, err
	}
	if err := r.setBulk(bulk, bulk); err != nil {
		return trial{}, err
	}

	configMaps := kinds[:1]
	objects := inertObjects(bulk, newConfigMaps, configMaps)
	beforeUp := func() error {
		// One object stays, because an add-on cannot be empty.
		if err := writeBeside(env, bulk, inertObjects("kept", 1, configMaps)); err != nil {
			return err
		}
		if err := r.up(ctx); err != nil {
			return err
		}
		return errors.Join(r.hasObjects(ctx, bulk, "configmaps", bulk, 0),
			writeBeside(env, bulk, inertObjects("kept", 1, configMaps)+objects))
	}
	beforeKubectl := func() error {
		_, err := r.tunnel.kubectl(ctx, "delete", "--raw", "/api/v1/namespaces/"+byKubectl+"/configmaps")
		return errors.Join(err, r.hasObjects(ctx, byKubectl, "configmaps", bulk, 0),
			writeBeside(r.Stage.Dir, bulk, objects))
	}
	fills := func(namespace string, command draw) draw {
		return checked(command, func(string) error {
			return r.hasObjects(ctx, namespace, "configmaps", bulk, newConfigMaps)
		})
	}

	apply := r.tunnel.sampler(ctx, "kubectl", "apply", "--server-side", "--namespace", byKubectl,
		"--filename", filepath.Join(r.Stage.Dir, bulk+".yaml"))
	return trial{
		run:    r.after(ctx, beforeUp, fills(bulk, r.sampler(ctx, "up", env, "--yes"))),
		beside: r.after(ctx, beforeKubectl, fills(byKubectl, apply)),
		tidy: func() error {
			_, err := r.tunnel.kubectl(ctx, "delete", "namespace", byKubectl)
			return errors.Join(err, r.removeBulk(ctx))
		},
	}, nil
}

// inertResources names the kinds of inert objects for kubectl.
const inertResources = "configmaps,secrets,serviceaccounts,services,roles,networkpolicies"

// leave returns a row that plans to move objects to another namespace, so that they all leave the old one. They are in
// two add-ons, because the inventory of one has no room for 5,000.
func leave(count int) func(*dailyRegion, context.Context) (trial, error) {
	return func(r *dailyRegion, ctx context.Context) (trial, error) {
		addOns := []string{bulk + "-a", bulk + "-b"}
		each := count / len(addOns)
		t := trial{run: r.sampler(ctx, "plan", r.Stage.Env), tidy: func() error { return r.removeBulk(ctx) }}
		for _, name := range addOns {
			// The Namespace leaves too.
			t.run = checked(t.run, says(fmt.Sprintf(`add-on +%s .*\b(%d|%d) objects leave`, name, each, each+1)))
			if err := writeBeside(r.Stage.Env, name, inertObjects(name, each, kinds)); err != nil {
				return t, err
			}
		}
		if err := r.setBulk(bulk, addOns...); err != nil {
			return t, err
		}
		if err := r.up(ctx); err != nil {
			return t, err
		}
		return t, r.setBulk("moved", addOns...)
	}
}

// hasObjects checks how many objects of a namespace have a value of the label set.
func (r *dailyRegion) hasObjects(ctx context.Context, namespace, resources, set string, want int) error {
	names, err := r.tunnel.kubectl(ctx, "get", resources, "--namespace", namespace, "--selector", "set="+set,
		"--output", "name")
	if err == nil && len(names) != want {
		err = fmt.Errorf("%s should have %d objects of %s, but has %d", namespace, want, set, len(names))
	}
	return err
}

// setBulk replaces the add-ons whose names begin with bulk in the estate file.
func (r *dailyRegion) setBulk(namespace string, addOns ...string) error {
	return editFile(r.Stage.Env, func(root *yaml.Node) error {
		list := field(field(root, "addons"), "manifests")
		list.Content = slices.DeleteFunc(list.Content, func(entry *yaml.Node) bool {
			return strings.HasPrefix(field(entry, "name").Value, bulk)
		})
		for _, name := range addOns {
			entry, err := parseYAML(fmt.Sprintf("{name: %s, namespace: %s, files: [%[1]s.yaml]}", name, namespace))
			if err != nil {
				return err
			}
			list.Content = append(list.Content, entry)
		}
		return nil
	})
}

// removeBulk removes those add-ons from the estate file and from the cluster.
func (r *dailyRegion) removeBulk(ctx context.Context) error {
	if err := r.setBulk(bulk); err != nil {
		return err
	}
	return r.up(ctx)
}
