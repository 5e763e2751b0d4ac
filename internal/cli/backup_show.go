package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bastide/internal/backup/offsite"
	"bastide/internal/backup/points"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
	"bastide/internal/session"
	"bastide/internal/ui"
)

// shownPoint is the JSON output of backup show.
type shownPoint struct {
	Estate    string           `json:"estate"`
	Point     points.Point     `json:"point"`
	Copy      *offsite.Summary `json:"copy,omitempty"`
	CopyError string           `json:"copyError,omitempty"` // why it is unknown whether there is an off-site copy

	replica string // the bucket of the off-site copies; empty if the file has none
}

// pointViewer is the command backup show.
type pointViewer struct{ app *app }

func (v pointViewer) command() *cobra.Command {
	return &cobra.Command{
		Use:   "show ENV [ID]",
		Args:  cobra.RangeArgs(1, 2),
		Short: "Show what a restore point contains, and how to restore it",
		Long: `Show what a restore point contains, whether it is complete, whether it has an off-site
copy, and the command that restores it. Without an ID, the newest restore point is
shown. This command only checks that the parts exist; bastide backup check tests them.`,
		Example: "  bastide backup show envs/staging\n  bastide backup show envs/staging 2026-12-24T06:00:00Z",
		RunE:    v.app.with(session.Config{Need: estate.Running}, v.show),
	}
}

func (v pointViewer) show(ctx context.Context, s operation.Env) error {
	all, err := points.Read(ctx, s.Session)
	if err != nil {
		return err
	}

	p, err := choosePoint(s.Estate.Name, all, v.app.args[1:])
	if err != nil {
		return err
	}

	shown := shownPoint{Estate: s.Estate.Name, Point: p}
	shown.findCopy(ctx, s.Session)
	v.app.ui.Result("shown-point", shown.text(ui.Mark(v.app.simulated.Load())), shown)
	return nil
}

// choosePoint returns the point that the arguments name, or else the newest.
func choosePoint(name string, all points.List, ids []string) (points.Point, error) {
	switch {
	case len(ids) > 0 && ids[0] != "latest":
		return all.Find(ids[0])
	case len(all) == 0:
		return points.Point{}, outcome.Refuse(name+" has no restore point", "none was taken, or all were deleted",
			advice.Sayf("take one with `%s`", points.TakeOne))
	}
	return all[len(all)-1], nil
}

func (p *shownPoint) findCopy(ctx context.Context, s *session.Session) {
	if s.Estate.Store.Replica == nil {
		return
	}
	p.replica = s.Estate.Store.Replica.Bucket

	copies, err := offsite.Read(ctx, s)
	if err != nil {
		p.CopyError = err.Error()
		return
	}
	if i := slices.IndexFunc(copies, func(c offsite.Summary) bool { return c.ID == p.Point.ID }); i >= 0 {
		p.Copy = &copies[i]
	}
}

func (p shownPoint) text(mark string) string {
	text := fmt.Sprintf("the restore point %s is %s, and %s old%s", p.Point.ID, stateWord(p.Point.State),
		ui.Age(p.Point.Taken), mark)
	if p.Point.Why != "" {
		text += "\nwhy: " + p.Point.Why
	}
	if restored := p.Point.Undoes.Point; restored != "" {
		text += "\nit is an undo point, with the data from before the restore of " + restored
	}

	text += "\n\nit contains:" + lines("  ", p.parts())
	for _, l := range p.Point.LeftOut {
		text += "\nit lacks " + l.Name() + ": " + l.Why
	}
	text += "\nit does not include " + outsidePoints

	return text + "\n\nstored at: Scaleway, for " + p.Point.Monthly.Euros(2) + " euros a month" +
		"\noff-site copy: " + p.describeCopy() + "\n" + p.nextStep()
}

// parts has a line for the etcd snapshot, each claim and each database.
func (p shownPoint) parts() []string {
	doubt := func(usable bool) string {
		if usable {
			return ""
		}
		return " (not available)"
	}

	parts := []string{"an etcd snapshot with the Kubernetes objects" + doubt(p.Point.HasEtcd())}
	for _, v := range p.Point.Volumes {
		parts = append(parts, fmt.Sprintf("the claim %s/%s, %s in %s%s", v.Namespace, v.Claim,
			words.GB(v.Size), v.Zone, doubt(p.Point.Has(v.SnapshotID))))
	}
	for _, db := range p.Point.Databases {
		parts = append(parts, fmt.Sprintf("the database %s, a dump of %s%s", db.Name, words.MB(db.Size),
			doubt(p.Point.Has(db.BackupID))))
	}
	return parts
}

func (p shownPoint) describeCopy() string {
	switch {
	case p.replica == "":
		return "none, because the file does not set store.replica"
	case p.CopyError != "":
		return "unknown: " + p.CopyError
	case p.Copy == nil:
		return "none in the bucket " + p.replica
	}
	return strings.TrimSuffix(stateWord(p.Copy.State)+", in the bucket "+p.replica+"; "+p.Copy.Why, "; ")
}

// nextStep names the command that restores the point, from its off-site copy if only that is usable.
func (p shownPoint) nextStep() string {
	restore := advice.Bastide("restore", advice.Env, "--point", p.Point.ID)
	usable := []points.State{points.Whole, points.Partial}

	switch {
	case slices.Contains(usable, p.Point.State):
		return "to restore the whole cluster: " + restore.String()
	case p.Copy != nil && slices.Contains(usable, p.Copy.State):
		return "to restore the whole cluster from the off-site copy: " + restore.With("--from", "replica").String()
	}
	return "to find a complete restore point: " + advice.Bastide("backup", "list", advice.Env).String()
}
