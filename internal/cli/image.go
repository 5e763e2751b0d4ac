package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/image"
	"bastide/internal/image/images"
	"bastide/internal/operation"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan/run"
	"bastide/internal/session"
	"bastide/internal/ui"
)

func (a *app) imageCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "image",
		Short: "Build, check, list and prune the image of the nodes' disks",
		Long: `Manage the image of the nodes' disks. There is one for each version of Talos and set
of extensions. up builds it when it needs it.`,
	}
	cmd.AddCommand(a.imageBuildCommand(), a.imageCheckCommand(), a.imageListCommand(), a.imagePruneCommand())
	return cmd
}

func (a *app) imageBuildCommand() *cobra.Command {
	var yes, replace bool
	var from string
	cmd := env(&cobra.Command{
		Use:   "build ENV",
		Short: "Build the image that the file asks for",
		Long: `Build the image that the file asks for, unless it exists: read it from the Image
Factory or from a file, check it, upload it to the estate's bucket, and import it as
a snapshot. If you stop it, run it again and it continues.

With --from it needs no Image Factory. FILE is a qcow2 file or a raw disk, which may
be compressed with zstd or xz. bastide then trusts you that the image has the version
and extensions in the file. To replace an existing image, add --replace. That is
refused while a volume, a node or an import uses it.`,
		Annotations: map[string]string{streams: "yes"},
		Example: "  bastide image build envs/staging\n" +
			"  bastide image build envs/staging --from metal-amd64.raw.zst",
		RunE: a.with(session.Config{Writes: true, Need: estate.Layout}, func(ctx context.Context, s *session.Session) error {
			b := &building{app: a, session: s, from: from, yes: yes, replace: replace}
			err := a.change(ctx, s, b.propose)
			if err == nil {
				a.ui.Verdict(ui.Verdict{Passed: true, Sentence: b.build.Made()})
			}
			return err
		}),
	})
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	cmd.Flags().BoolVar(&replace, "replace", false, "rebuild the image even if it exists (refused while it is in use)")
	cmd.Flags().StringVar(&from, "from", "", "build it from this file instead of the Image Factory")
	return cmd
}

type building struct {
	*app
	session *session.Session
	from    string // a file or an address; empty for the Image Factory
	yes     bool   // do not ask
	replace bool   // delete the existing image first
	build   *session.Build
}

func (b *building) propose(ctx context.Context) (p operation.Proposal, err error) {
	s := b.session
	if b.replace {
		if old, err := s.Replaced(ctx); err != nil || !old.Plan(s.Estate.Name).Empty() {
			return b.removeOld(old), err
		}
	}
	build, err := s.ImagePlan(ctx)
	if err != nil {
		return p, err
	}
	if b.build == nil || b.build.Digest != build.Digest { // reading a large file once is enough
		if err := s.CanBuild(ctx, build, b.from); err != nil {
			return p, err
		}
	}
	b.build = build
	return operation.Proposal{
		Title: "image of " + s.Estate.Name, Plan: build.Plan, Flags: b.flags(),
		Show:  func() { b.ui.Plan(build.Plan, nil) },
		Ask:   b.asks(b.yes, "Build this image?"),
		Carry: func(ctx context.Context, report func(run.Event)) error { return s.Build(ctx, build, b.from, report) },
	}, nil
}

// removeOld deletes the existing, unused image before a new one is built. One yes covers both.
func (b *building) removeOld(old images.Unpinned) operation.Proposal {
	s, name := b.session, b.session.Estate.Name
	table := unpinnedTable(name, old)
	table.Kind, table.Title = "replaced", "the image of "+name+" that is deleted"
	return operation.Proposal{
		Title: "remove the image of " + name, Plan: old.Plan(name), More: true, Flags: b.flags() + " --replace",
		Show:  func() { b.ui.Table(table) },
		Check: func(ctx context.Context) error { return s.CanReplace(ctx, b.from) },
		Ask:   b.asks(b.yes, "Delete this and rebuild the image?"),
		Carry: func(ctx context.Context, report func(run.Event)) error {
			b.yes, b.replace = true, false
			return s.Prune(ctx, old, report)
		},
	}
}

func (b *building) flags() string {
	if b.from == "" {
		return ""
	}
	return " --from " + shell.Word(b.from)
}

func (a *app) imageCheckCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "check FILE",
		Short: "Check whether a file is a usable Talos disk image",
		Long: `Check whether a file is a usable Talos disk image. It reads the whole file and writes
nothing. FILE can be an http or https address. If the file is not usable, the exit
code is 3.`,
		Example: "  bastide image check metal-amd64.raw.zst",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.checkImage(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			a.ui.Result("image", checkedText(c), struct {
				File string `json:"file"`
				*image.Result
			}{c.Name, c.Result})
			return nil
		},
	}
}

func (a *app) checkImage(ctx context.Context, file string) (*images.Checked, error) {
	progress, end := a.begin("", 1)
	defer end()
	begun := time.Now()
	progress.Start("check")
	pace := images.Pace(func(text string, r images.Reading) { progress.Reading("check", text, ui.Reading(r)) })
	c, err := images.Check(ctx, file, 0, pace, a.ui.Notice)
	if err != nil {
		progress.Failed("check", time.Since(begun), nil)
		return nil, err
	}
	progress.Done("check", time.Since(begun))
	return c, nil
}

func checkedText(c *images.Checked) string {
	r := c.Result
	how := "it is uploaded as it is"
	switch {
	case r.Content != r.Format && !r.Converted:
		how = fmt.Sprintf("the %s file inside, %.1f MB, is uploaded as it is", r.Content, float64(r.FileSize)/1e6)
	case r.Converted:
		how = fmt.Sprintf("it becomes a qcow2 file of %.1f MB", float64(r.FileSize)/1e6)
	}
	var parts []string
	if r.Disk != nil {
		for _, p := range r.Disk.Partitions {
			parts = append(parts, p.Label)
		}
	}
	return fmt.Sprintf(`%s is a Talos disk
  form        %s, %.1f MB; %s
  disk        %.1f GB
  partitions  %s
  content     %s
  file        %s`,
		c.Name, r.Format, float64(r.SourceSize)/1e6, how, float64(r.VirtualSize)/1e9, strings.Join(parts, ", "), r.Digest, r.SourceDigest)
}

func (a *app) imagePruneCommand() *cobra.Command {
	var yes bool
	cmd := env(&cobra.Command{
		Use:   "prune ENV",
		Short: "Delete unused images",
		Long: `Delete the estate's unused images: snapshots, and files in its bucket. prune keeps an
image if the file names it, or if a volume, a running import or a node uses it. If a
node does not answer, prune keeps every image that it may run.`,
		Annotations: map[string]string{streams: "yes"},
		Example:     "  bastide image prune envs/staging",
		RunE: a.with(session.Config{Writes: true, Need: estate.Layout},
			func(ctx context.Context, s *session.Session) error { return a.pruneImages(ctx, s, yes) }),
	})
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	return cmd
}

func (a *app) pruneImages(ctx context.Context, s *session.Session, yes bool) error {
	name := s.Estate.Name
	return a.change(ctx, s, func(ctx context.Context) (operation.Proposal, error) {
		i, err := s.Images(ctx)
		if err != nil {
			return operation.Proposal{}, err
		}
		of := i.Unpinned()
		return operation.Proposal{
			Title: "prune images of " + name, Plan: of.Plan(name),
			Show:  func() { a.ui.Table(unpinnedTable(name, of)) },
			Ask:   a.asks(yes, "Delete these images?"),
			Carry: func(ctx context.Context, report func(run.Event)) error { return s.Prune(ctx, of, report) },
		}, nil
	})
}

func unpinnedTable(name string, u images.Unpinned) ui.Table {
	t := ui.Table{Kind: "unpinned", Title: "images of " + name + " that nothing uses", Columns: []string{"kind", "name", "id"},
		Empty: "every image of " + name + " is in use"}
	for _, s := range u.Snapshots {
		t.Rows = append(t.Rows, []string{"snapshot", s.Name, s.CloudID})
	}
	for _, o := range u.Objects {
		t.Rows = append(t.Rows, []string{"image-object", o.Key, ""})
	}
	return t
}
