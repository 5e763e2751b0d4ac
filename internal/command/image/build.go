// Package image builds, lists, checks and prunes the image of the nodes' disks.
package image

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/image/images"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// Options are the flags of image build.
type Options struct {
	From     string         // a file or an address; empty for the Image Factory
	Replace  bool           // delete the existing image first
	Replaced func(Unpinned) // shows what that deletes
}

type builder struct {
	Options
	env  operation.Env
	last *Build
}

// Make builds the image that the file asks for, unless it exists, and describes it.
func Make(ctx context.Context, e operation.Env, o Options) (string, error) {
	b := &builder{Options: o, env: e}
	// each phase reads for itself
	look := func(context.Context) (*session.Session, error) { return e.Session, images.Makes(e.Estate) }
	if err := operation.Run(ctx, e, e.User, look, b.removeOld, b.build); err != nil {
		return "", err
	}
	return b.last.Made(), nil
}

// removeOld deletes the existing, unused image before a new one is built. One yes covers both.
func (b *builder) removeOld(ctx context.Context, s *session.Session) (*operation.Proposal, error) {
	if !b.Replace {
		return nil, nil
	}
	all, err := ListAll(ctx, s)
	if err != nil {
		return nil, err
	}
	old, err := all.Replaced(s.Estate.Name)
	if err != nil || old.Plan(s.Estate.Name).Empty() {
		return nil, err
	}
	return &operation.Proposal{Title: "remove the image of " + s.Estate.Name, Plan: old.Plan(s.Estate.Name), More: true,
		Resume: b.resume() + " --replace", Question: "Delete this and rebuild the image?", Covers: true,
		Show: func() { b.Replaced(old) },
		Check: func(ctx context.Context) error {
			_, err := s.ImageLayer(s.Estate).CheckSource(ctx, b.From)
			return err
		},
		Apply: func(ctx context.Context, report operation.Report) error {
			b.Replace = false
			return remove(ctx, s, old, report)
		}}, nil
}

func (b *builder) build(ctx context.Context, s *session.Session) (*operation.Proposal, error) {
	build, err := planBuild(ctx, s)
	if err == nil && (b.last == nil || b.last.Digest != build.Digest) { // reading a large file once is enough
		err = checkSource(ctx, s, build, b.From)
	}
	if err != nil {
		return nil, err
	}
	b.last = build
	build.survey.Images.From = b.From
	return &operation.Proposal{Title: "image of " + s.Estate.Name, Plan: build.Plan, Resume: b.resume(),
		Question: "Build this image?",
		Show:     func() { b.env.User.ShowPlan(s.Estate, build.Plan, nil) },
		Apply: func(ctx context.Context, report operation.Report) error {
			return b.env.Walk(ctx, &operation.Survey{Survey: build.survey}, build.Plan, report)
		}}, nil
}

func (b *builder) resume() string {
	if b.From == "" {
		return b.env.Command()
	}
	return b.env.Command() + " --from " + shell.Word(b.From)
}

// Build is the plan of an image build.
type Build struct {
	Plan   plan.Plan
	Digest string // of the existing image; empty if there is none
	survey *session.Survey
}

// planBuild plans the image that the file asks for, even if nothing needs it now.
func planBuild(ctx context.Context, s *session.Session) (*Build, error) {
	v, err := s.SurveyCloud(ctx, session.Request{Image: true})
	if err != nil {
		return nil, err
	}
	b := &Build{survey: v}
	g := v.Graph
	inv := v.Inventory
	for _, i := range inv.Images() {
		if i.Second && i.Doubt != "" {
			s.Notice(
				fmt.Sprintf("bastide does not use the snapshot %s (%s): %s; `bastide image prune` deletes it if no volume uses it",
					i.Name, i.CloudID, i.Doubt))
		}
	}
	for _, o := range v.Live.Steps {
		if o.Digest != "" {
			b.Digest = o.Digest
		}
	}
	for _, i := range inv.Images() {
		if _, wanted := g.Step(i.Step); wanted && !i.Second && b.Digest == "" {
			b.Digest = i.Digest
		}
	}
	b.Plan = plan.Make(g, v.Live)
	b.Plan.Notes, b.Plan.Strays = nil, nil
	b.Plan.Actions = slices.DeleteFunc(b.Plan.Actions, func(a plan.Action) bool { return !isImage(a.Step.Kind) })
	for i := range b.Plan.Actions {
		b.Plan.Actions[i].After = nil // those steps are not part of this plan
	}
	b.skipFile()
	return b, nil
}

// skipFile does not upload an image file again if its snapshots exist.
func (b *Build) skipFile() {
	for i, object := range b.Plan.Actions {
		needed := slices.ContainsFunc(b.Plan.Actions, func(a plan.Action) bool {
			s, is := a.Step.Spec.(blueprint.Snapshot)
			return is && s.Object == object.Step.ID && a.Op != plan.Keep && a.Op != plan.Wait
		})
		if !needed && object.Step.Kind == blueprint.KindImageObject {
			b.Plan.Actions[i] = plan.Action{Step: object.Step, Op: plan.Keep, Disruption: plan.None}
		}
	}
}

func isImage(k blueprint.Kind) bool {
	return k == blueprint.KindImageObject || k == blueprint.KindSnapshot
}

// checkSource checks the source before anything is written: the Image Factory, or the file that from
// names. If the image exists, that file must have the same content.
func checkSource(ctx context.Context, s *session.Session, b *Build, from string) error {
	if from != "" && len(b.survey.Estate.Arches()) > 1 {
		return outcome.Refuse("cannot use "+from+" as the image of "+s.Estate.Name,
			"the estate has Instances with x86_64 and with arm64, and a disk is for one of them",
			"build the images without --from")
	}
	if from != "" && len(b.survey.Estate.Disks()) > 1 {
		return outcome.Refuse("cannot use "+from+" as the image of "+s.Estate.Name,
			"a pool has its own extensions, so the estate needs several images",
			"build the images without --from")
	}
	if from != "" && s.Estate.GuardsFirstBoot() {
		s.Notice("bastide cannot add the firewall for the first boot to " + from +
			"; new nodes have it only if that disk is of the schematic " +
			b.survey.Estate.Disks()[0].SchematicID())
	}
	switch {
	case from == "" && !images.Made(b.Plan):
		return nil
	case from != "" && b.Digest == "":
		return b.survey.Images.Look(ctx, from)
	}
	c, err := b.survey.Images.CheckSource(ctx, from)
	if err != nil || from == "" || c.Result.Digest == b.Digest {
		return err
	}
	return outcome.Refuse("cannot use "+from+" as the image of "+s.Estate.Name,
		fmt.Sprintf("an image of this version and schematic exists with another digest: %s%s, and the file has %s", b.Digest,
			b.madeFrom(), c.Result.Digest),
		"use the existing one, or add --replace to rebuild it if nothing uses it")
}

// Made describes each image in one sentence: its file, a snapshot and their digest.
func (b *Build) Made() string {
	var lines []string
	for _, object := range b.Plan.Actions {
		want, is := object.Step.Spec.(blueprint.ImageObject)
		if !is {
			continue
		}
		o, there := b.survey.Now().Get(object.Step.ID)
		file := "its file, which is no longer needed"
		snapshot := ""
		digest := o.Digest
		if there && o.CloudID != "" {
			file = want.Key
		}
		for _, a := range b.Plan.Actions {
			if s, is := a.Step.Spec.(blueprint.Snapshot); is && s.Object == object.Step.ID {
				made, _ := b.survey.Now().Get(a.Step.ID)
				snapshot = fmt.Sprintf("the snapshot %s (%s)", s.Name, made.CloudID)
				digest = cmp.Or(digest, b.digestOf(a.Step.ID))
			}
		}
		lines = append(lines, fmt.Sprintf("the image exists: %s, from %s, digest %s", snapshot, file, short(digest)))
	}
	if len(lines) == 1 {
		return lines[0] + b.madeFrom()
	}
	return strings.Join(lines, "\n")
}

// digestOf is what the tags of a snapshot say of its content.
func (b *Build) digestOf(step string) string {
	for _, i := range b.survey.Inventory.Images() {
		if i.Step == step && !i.Second {
			return i.Digest
		}
	}
	return ""
}

// madeFrom returns text such as ", from disk.raw.zst". It is empty if the source is unknown.
func (b *Build) madeFrom() string {
	if b.survey.Images.Source == "" {
		return ""
	}
	return ", from " + b.survey.Images.Source
}

// short shortens a digest to what people compare.
func short(digest string) string { return digest[:min(len("sha256:")+12, len(digest))] }
