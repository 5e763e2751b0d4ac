package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/blueprint"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/price"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/ui"
)

type destroyFlags struct {
	yes     bool
	data    []string // classes of data to delete too
	typed   string   // the estate's name, given with --confirm
	expired bool     // only an estate that is past its deadline
}

func (a *app) destroyCommand() *cobra.Command {
	var r destroyFlags
	cmd := env(&cobra.Command{
		Use:   "destroy ENV",
		Short: "Delete the estate and prove that nothing is left",
		Long: `Delete the estate and prove that nothing is left. destroy lists what exists, asks,
deletes it, and lists again. It works even if the cluster is down, the secrets
bundle is lost, or only the name and the scaleway section of the file are valid.
It never deletes resources without the estate's tags. If the last list is not
complete, the exit code is 4.

destroy keeps your data, and what the data needs, unless you name its class with
--delete-data: ` + strings.Join(blueprint.DataClasses, ", ") + `.
Then type the estate's name, or give it with --confirm if there is no terminal. You
can delete the rest later.`,
		Annotations: map[string]string{streams: "yes"},
		Example: "  bastide destroy envs/staging\n" +
			"  bastide destroy envs/demo --expired --yes\n" +
			"  bastide destroy envs/staging --delete-data postgres,buckets --confirm staging",
		RunE: a.with(session.Config{Writes: true, Need: estate.Place},
			func(ctx context.Context, s *session.Session) error { return a.destroy(ctx, s, r) }),
	})
	cmd.Flags().BoolVarP(&r.yes, "yes", "y", false, "do not ask")
	cmd.Flags().BoolVar(&r.expired, "expired", false, "delete it only if it was created with up --ttl and that time is over")
	cmd.Flags().StringSliceVar(&r.data, "delete-data", nil, "classes of data to delete as well, such as postgres,buckets")
	completes(cmd, "delete-data", blueprint.DataClasses...)
	cmd.Flags().StringVar(&r.typed, "confirm", "", "the estate's name, instead of typing it")
	return cmd
}

func (a *app) destroy(ctx context.Context, s *session.Session, r destroyFlags) error {
	name := s.Estate.Name
	if err := a.checkConfirm(r, name); err != nil {
		return err
	}
	if r.expired {
		at, err := s.Expires(ctx)
		if err != nil {
			return err
		}
		if !past(at) {
			a.ui.Verdict(ui.Verdict{Passed: true, Sentence: staysUntil(name, at)})
			return a.sweepProbe(ctx, s, r)
		}
	}
	var d session.Teardown
	err := a.change(ctx, s, func(ctx context.Context) (_ operation.Proposal, err error) {
		d, err = s.Teardown(ctx, r.data)
		if err == nil && r.expired && !past(d.Before.Expires) {
			return operation.Proposal{}, outcome.Refuse("nothing was done", "another run changed the deadline: "+staysUntil(name, d.Before.Expires), "")
		}
		return operation.Proposal{
			Title: "destroy " + name, Plan: d.Plan, Besides: d.Stored || d.Copies > 0, Flags: dataFlags(d.Data(), name),
			Show: func() {
				a.ui.Table(inventoryTable(name, d.Before))
				a.showKept(name, d.Kept)
			},
			Ask:   func(ctx context.Context) error { return a.askToDelete(ctx, name, d, r) },
			Carry: func(ctx context.Context, report func(run.Event)) error { return s.Destroy(ctx, &d, report) },
		}, err
	})
	if left := d.Left(); len(left) > 0 {
		a.ui.Table(leftTable(name, left))
	} else if d.After != nil {
		a.ui.Table(inventoryTable(name, d.After))
	}
	if err == nil {
		err = a.sweepProbe(ctx, s, r)
	}
	if err != nil {
		return err
	}
	return a.reportDeleted(name, d)
}

// past reports whether a deadline is over. The zero time is none.
func past(at time.Time) bool { return !at.IsZero() && time.Now().After(at) }

func staysUntil(name string, at time.Time) string {
	if at.IsZero() {
		return name + " has no deadline, so it stays"
	}
	return name + " stays until " + at.Local().Format(time.DateTime)
}

// checkConfirm refuses a wrong --confirm, and a missing one if there is no terminal to type the
// name on.
func (a *app) checkConfirm(r destroyFlags, name string) error {
	switch {
	case r.typed != "" && r.typed != name:
		return outcome.Refuse("nothing was done", fmt.Sprintf("--confirm says %s, the estate is %s", r.typed, name),
			"check that you named the right environment")
	case r.typed == "" && len(r.data) > 0 && !a.questions().Interactive():
		return outcome.Refuse("nothing was done", "bastide deletes data only if you type the estate's name, and there is no terminal",
			"check what would be deleted, then add --confirm with the estate's name")
	}
	return nil
}

// askToDelete asks for a yes or, if data would be deleted, for the estate's name.
func (a *app) askToDelete(ctx context.Context, name string, d session.Teardown, r destroyFlags) error {
	if r.typed == name {
		return nil
	}
	if data := d.Data(); len(data) > 0 {
		lost := fmt.Sprintf("This deletes the data in %s for good, and everything else except what is kept", strings.Join(data, ", "))
		return a.questions().Typed(ctx, lost, name)
	}
	if len(d.Plan.Actions) == 0 {
		return nil // at most the estate's bucket goes, and only if it holds nothing but locks and journals
	}
	except := ""
	if len(d.Kept) > 0 {
		except = ", except what is kept"
	}
	volumes := d.Plan.Only(func(a plan.Action) bool { return a.Step.Kind == blueprint.KindVolume }).Having(plan.Delete)
	return a.confirm(ctx, r.yes, fmt.Sprintf("Delete all this%s, with the data on its %s?", except,
		ui.Plural(len(volumes), "volume", "volumes")))
}

// dataFlags are the flags that a later run needs to go on deleting data.
func dataFlags(data []string, name string) string {
	if len(data) == 0 {
		return ""
	}
	return " --delete-data " + shell.Word(strings.Join(data, ",")) + " --confirm " + shell.Word(name)
}

// showKept lists what stays, why, and how to delete it.
func (a *app) showKept(name string, kept []scaleway.Kept) {
	if len(kept) == 0 {
		return
	}
	t := ui.Table{Kind: "kept", Title: "kept resources of " + name, Columns: []string{"kind", "name", "id", "why", "delete with"}}
	for _, k := range kept {
		with := k.With // empty if it is deleted together with what it belongs to
		if k.Class != "" {
			with = "--delete-data " + k.Class
		}
		t.Rows = append(t.Rows, []string{string(k.Item.Kind), k.Item.Name, k.Item.CloudID, k.Why, with})
	}
	a.ui.Table(t)
}

// reportDeleted says what is left. It never claims that something is gone that could not be read.
func (a *app) reportDeleted(name string, d session.Teardown) error {
	a.showLookalikes(d)
	sentence := name + " has no resources at Scaleway"
	if others := d.Before.Others; len(others) > 0 && len(d.Before.Items) == 0 {
		sentence += ", and nothing was deleted; the project has " + strings.Join(others, ", ")
	}
	if len(d.Kept) > 0 {
		sentence = keptSentence(name, d.Kept)
	}
	if d.Replica != "" {
		sentence += fmt.Sprintf("; the copies of its secrets bundle in the replica %s stay, --delete-data %s deletes them",
			d.Replica, blueprint.DataStore)
	}
	unread := strings.Join(d.Unread(), ", ")
	if unread == "" {
		a.ui.Verdict(ui.Verdict{Passed: true, Sentence: sentence})
		return nil
	}
	a.ui.Verdict(ui.Verdict{Sentence: "as far as bastide could read, " + sentence + "; not read: " + unread})
	return outcome.Unproven(outcome.CannotTell("cannot prove that "+name+" is gone", "the API key may not read "+unread,
		"run the command again with a key that can read them, or check yourself"))
}

// keptSentence says what was kept and how to delete it.
func keptSentence(name string, kept []scaleway.Kept) string {
	var hold, data, alone []string
	for _, k := range kept {
		what := string(k.Item.Kind) + " " + k.Item.Name
		if k.With != "" { // destroy never deletes it
			alone = append(alone, what+" ("+k.With+")")
			continue
		}
		hold = append(hold, what)
		if class := k.Class; class != "" && !slices.Contains(data, class) {
			data = append(data, class)
		}
	}
	sentence := name + " is deleted, except what was kept"
	if len(hold) > 0 {
		sentence += ": " + strings.Join(hold, ", ")
	}
	if len(data) > 0 {
		sentence += fmt.Sprintf("; --delete-data %s deletes that too", strings.Join(data, ","))
	}
	if len(alone) > 0 {
		sentence += "; if you do not need these, delete them yourself: " + strings.Join(alone, ", ")
	}
	return sentence
}

// showLookalikes lists resources that look like the estate's but lack its tags.
func (a *app) showLookalikes(d session.Teardown) {
	inv := d.After
	if inv == nil {
		inv = d.Before
	}
	t := ui.Table{Kind: "lookalikes", Title: "probably not the estate's, and left alone",
		Columns: []string{"kind", "name", "id", "zone", "why"}}
	for _, l := range inv.Lookalikes {
		if !slices.ContainsFunc(d.Kept, func(k scaleway.Kept) bool { return k.Item.CloudID == l.ID }) {
			t.Rows = append(t.Rows, []string{string(l.Kind), l.Name, l.ID, l.Zone, l.Why})
		}
	}
	if len(t.Rows) > 0 {
		a.ui.Table(t)
	}
}

func inventoryTable(name string, inv *scaleway.Inventory) ui.Table {
	t := ui.Table{Kind: "inventory", Title: "inventory of " + name, Columns: []string{"kind", "name", "id", "zone", "status"},
		Empty: name + " has no resources at Scaleway"}
	for _, it := range inv.Items {
		t.Rows = append(t.Rows, []string{string(it.Kind), it.Name, it.CloudID, it.Zone, it.Status})
	}
	return t
}

// leftTable lists what a failed destroy left, and what it costs.
func leftTable(name string, left []scaleway.Item) ui.Table {
	t := ui.Table{Kind: "left", Columns: []string{"kind", "name", "id", "zone", "status", "euros a month"}}
	var total price.Amount
	for _, it := range left {
		var month price.Amount
		if it.Spec != nil {
			month = price.Monthly(it.Spec)
		}
		text := ""
		if total += month; month > 0 {
			text = month.Euros(2)
		}
		t.Rows = append(t.Rows, []string{string(it.Kind), it.Name, it.CloudID, it.Zone, it.Status, text})
	}
	t.Title = fmt.Sprintf("remaining resources of %s, about %s euros a month", name, total.Euros(2))
	return t
}
