// Package export hands an estate over to OpenTofu.
package export

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/tofu"
	"bastide/internal/session"
)

// Tofu writes the configuration into a new folder, and returns it with the names of its files.
func Tofu(ctx context.Context, s *session.Session, dir string) (c tofu.Configuration, files []string, err error) {
	const elsewhere = "name a new folder with --out"
	if there, err := os.ReadDir(dir); len(there) > 0 {
		return c, nil, outcome.Refuse(dir+" is not empty",
			"bastide overwrites no file, and OpenTofu reads all files of a folder together", elsewhere)
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return c, nil, outcome.Refuse("cannot export to "+dir, err.Error(), elsewhere)
	}
	if c, err = read(ctx, s); err != nil {
		return c, nil, err
	}
	if files, err = writeExport(dir, c.Files); err != nil {
		for _, f := range files {
			_ = os.Remove(f) // so that the next run finds the folder empty
		}
		return c, nil, outcome.Fail("the export was not written", err.Error(), elsewhere)
	}
	return c, files, nil
}

// read returns the estate's cloud resources as configuration for OpenTofu. It only reads, and
// asks no node. An estate that differs from its file is exported too: people also leave when up fails.
func read(ctx context.Context, s *session.Session) (tofu.Configuration, error) {
	v, err := s.Resources(ctx, session.Request{Created: true})
	if err != nil {
		return tofu.Configuration{}, err
	}
	inv, g := v.Inventory, v.Graph
	s.Notices(inv.Warnings)
	details := v.Cloud.Details(inv)
	var all []tofu.Resource
	for _, it := range inv.Items {
		if it.Second { // another resource has its step already
			it.Step = ""
		}
		all = append(all,
			tofu.Resource{Kind: it.Kind, Step: it.Step, Name: it.Name, ID: it.CloudID, Zone: it.Zone, Spec: it.Spec,
				Details: details[it.CloudID]})
	}
	c := tofu.Export(v.Estate, g, all)
	if c.Resources == 0 {
		return c, outcome.Refuse("there is nothing to export", "the project has no resource of "+s.Estate.Name,
			advice.Sayf("check name and scaleway.project in the file, or create the estate: %s", advice.Up()))
	}
	noticeDifferences(s, plan.Make(g, v.Live))
	return c, nil
}

// noticeDifferences names the first cloud resources that a plan would change.
func noticeDifferences(s *session.Session, p plan.Plan) {
	const named = 3
	var differ []string
	for _, a := range p.Actions {
		if a.Op != plan.Keep && a.Step.Kind.Facts().Layer == blueprint.LayerCloud {
			differ = append(differ, a.Step.ID)
		}
	}
	if len(differ) > 0 {
		s.Notices([]string{fmt.Sprintf("the export has what exists, and that differs from the file in %s; to see how: %s",
			words.FirstFew(differ, named), advice.Bastide("plan", advice.Env))})
	}
}

// writeExport returns the files that it created, also after an error.
func writeExport(dir string, files []tofu.File) (created []string, err error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	for _, file := range files {
		f, err := os.OpenFile(filepath.Join(dir, file.Name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
		if err != nil {
			return created, err
		}
		created = append(created, f.Name())
		_, err = f.WriteString(file.Text)
		if err = errors.Join(err, f.Close()); err != nil {
			return created, err
		}
	}
	return created, nil
}
