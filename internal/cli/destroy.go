package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"bastide/internal/command/destroy"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/session"
	"bastide/internal/ui"
)

func init() { add("create", (*app).destroyCommand) }

func (a *app) destroyCommand() *cobra.Command {
	o := destroy.Options{Show: a.showTeardown}
	cmd := env(&cobra.Command{
		Use:   "destroy ENV",
		Short: "Delete the estate and verify that nothing is left",
		Long: `Delete the estate and verify that nothing is left. destroy lists what it will delete and
what it will keep, and asks for confirmation. After deleting, it reads the project
again, and exits with 4 if that check is incomplete. It never deletes resources that
lack the estate's tags.

Your data, and the resources that it depends on, are kept unless you pass its class to
--delete-data. The classes are: ` + strings.Join(blueprint.DataClasses, ", ") + `.
To delete data, you must type the estate's name or, without a terminal, pass it with
--confirm. You can delete the remaining data later. Local volumes cannot be kept without
their Elastic Metal server, so destroy refuses until you pass their class.

destroy refuses to run if the file sets protected: true, or if the estate was created
with other secrets than those in ENV.

Before it deletes anything, destroy writes a last, encrypted etcd snapshot to ENV. It
also writes that snapshot to the replica, if the replica is kept, and to the estate's
bucket, if the bucket is kept and contains etcd snapshots. If it cannot save that
snapshot, destroy stops, unless etcd never started or you pass --expired. With
--no-last-snapshot, destroy works even if the cluster is down, the secrets bundle is
lost, or only the name and the scaleway section of the file are valid.

After a rebuild, --retire deletes the old estate and keeps the estate in ENV. The
rebuild prints the exact command. --retire asks for the estate's name.`,
		Annotations: map[string]string{streams: "yes"},
		Example: "  bastide destroy envs/staging\n" +
			"  bastide destroy envs/demo --expired --yes\n" +
			"  bastide destroy envs/staging --delete-data postgres,buckets --confirm staging",
		RunE: a.with(session.Config{Writes: true, Need: estate.Place},
			func(ctx context.Context, s operation.Env) error { return a.destroy(ctx, s, o) }),
	})
	cmd.Flags().BoolVar(&o.Expired, "expired", false,
		"delete the estate only if it was created with up --ttl and has expired")
	cmd.Flags().BoolVar(&o.NoSnapshot, "no-last-snapshot", false, "do not take a last etcd snapshot")
	cmd.Flags().StringSliceVar(&o.Data, "delete-data", nil, "classes of data to delete as well, such as postgres,buckets")
	completes(cmd, "delete-data", blueprint.DataClasses...)
	cmd.Flags().BoolVar(&a.verbose, "verbose", false, "list each resource with its ID, before and after")
	cmd.Flags().StringVar(&a.typed, "confirm", "", "confirm with the estate's name, instead of typing it at the prompt")
	retireFlags(cmd, &o)
	return a.asks(a.owner.addFlag(cmd))
}

// retireFlags adds the flags that name the estate which a rebuild has replaced. With any of them, even an empty one,
// the estate of the file stays.
func retireFlags(cmd *cobra.Command, o *destroy.Options) {
	var old destroy.Predecessor
	flags := cmd.Flags()
	flags.StringVar(&old.Bucket, "retire", "", "after a rebuild: delete the old estate, which used this `bucket`")
	flags.StringVar(&old.Zone, "old-zone", "",
		"with --retire: first `zone` of the old estate (default: search the other regions)")
	flags.StringVar(&old.Project, "old-project", "", "with --retire: project `ID` of the old estate, if it differs")
	flags.BoolVar(&old.Unprotect, "unprotect", false, "with --retire: delete the old estate even if it is protected")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if slices.ContainsFunc([]string{"retire", "old-zone", "old-project", "unprotect"}, flags.Changed) {
			if old.Bucket == "" || o.Expired {
				return outcome.Refuse("nothing was deleted", "to retire an estate, bastide needs its bucket, and no --expired",
					"give --retire the name that `restore --rebuild` got")
			}
			o.Retire = &old
		}
		return run(cmd, args)
	}
}

func (a *app) destroy(ctx context.Context, s operation.Env, o destroy.Options) error {
	if err := destroy.Permitted(s.Estate); err != nil && o.Retire == nil {
		return err
	}
	if a.typed == "" && len(o.Data) > 0 && !a.questions().Interactive() && !operation.IsDryRun(ctx) {
		return outcome.Refuse("nothing was done",
			"bastide deletes data only if you type the estate's name, and there is no terminal",
			"check what would be deleted, then add --confirm with the estate's name")
	}
	if o.Expired {
		if why, err := destroy.Stays(ctx, s.Session); err != nil {
			return err
		} else if why != "" {
			a.ui.Verdict(ui.Verdict{Passed: true, Sentence: why})
			return a.sweepProbe(ctx, s, true)
		}
	}
	var last *destroy.LastSnapshot
	o.OtherSecrets = a.owner.otherSecrets
	o.Unattended = a.yes || a.typed != ""
	o.Saved = func(saved destroy.LastSnapshot) { last = &saved }
	d, err := destroy.Run(ctx, s, o)
	name := d.Title()
	if left := d.Left(); len(left) > 0 {
		a.ui.Table(leftTable(name, left))
	} else if d.After != nil {
		a.ui.Table(inventoryTable(name, d.After.Items))
	}
	if last != nil {
		a.showLastSnapshot(*last, o.Retire != nil)
	}
	if (err == nil || errors.Is(err, operation.ErrDryRun)) && o.Retire == nil {
		err = cmp.Or(a.sweepProbe(ctx, s, o.Expired), err)
	}
	if err != nil {
		return err
	}
	a.showExternalRecords(s.Estate, o.Retire != nil)
	return a.reportDeleted(name, d)
}

func (a *app) showLastSnapshot(last destroy.LastSnapshot, retired bool) {
	what := "the cluster"
	if retired {
		what = "a namespace of it"
	}
	var places []string
	if last.File != "" {
		places = append(places, last.File)
	}
	if last.Replica != "" {
		places = append(places, "the replica "+last.Replica)
	}
	if last.Bucket != "" {
		places = append(places, "the bucket "+last.Bucket)
	}
	a.ui.Result("last-snapshot",
		fmt.Sprintf("the last etcd snapshot (revision %d) is in %s; keep secrets.age too\nbring %s back with: %s",
			last.Revision, strings.Join(places, " and in "), what, last.Restore), last)
}

// reportDeleted says what is left. It never claims that something is gone that could not be read.
func (a *app) reportDeleted(name string, d destroy.Teardown) error {
	a.showLookalikes(d)
	keys := a.showKeysLeft(name, d)
	sentence := deletedSentence(d, keys, a.output == "json")

	var notes []string
	if d.After != nil || a.output == "json" { // otherwise no progress has pushed these lines off the screen
		notes = keptList{d, d.Kept}.notes()
	}
	if d.Replica != "" {
		notes = append(notes, fmt.Sprintf("the replica %s keeps its copies of the secrets bundle until you run `%s`",
			d.Replica, d.DeleteCommand(blueprint.DataStore)))
	}
	for _, note := range notes {
		if a.output == "json" {
			sentence += "; " + strings.ReplaceAll(note, "\n ", "")
		} else {
			a.prose(note)
		}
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

// deletedSentence says what is left of the estate. keys counts the API keys that stay, if there are any.
func deletedSentence(d destroy.Teardown, keys string, nameAll bool) string {
	if len(d.Kept) > 0 {
		kept := strings.Join(keptList{d, d.Kept}.names(nameAll), ", ")
		if keys != "" {
			kept += " and " + keys
		}
		return d.Title() + " is deleted, except what was kept: " + kept
	}

	sentence := d.Title() + " has no resources at Scaleway"
	if keys != "" {
		sentence += ", except " + keys
	}
	if others := d.Before.Others; len(others) > 0 && len(d.Before.Items) == 0 {
		sentence += ", and nothing was deleted; the project has " + strings.Join(others, ", ")
	}
	return sentence
}

// showLookalikes lists resources that look like the estate's but lack its tags.
func (a *app) showLookalikes(d destroy.Teardown) {
	inv := d.After
	if inv == nil {
		inv = d.Before
	}
	t := ui.Table{Kind: "lookalikes", Title: "probably not the estate's, and left alone",
		Columns: []string{"kind", "name", "id", "zone", "why"}}
	for _, l := range inv.Lookalikes {
		if !slices.ContainsFunc(d.Kept, func(k destroy.Kept) bool { return k.Item.CloudID == l.ID }) {
			t.Rows = append(t.Rows, []string{string(l.Kind), l.Name, l.ID, l.Zone, l.Why})
		}
	}
	if len(t.Rows) > 0 {
		a.ui.Table(t)
	}
}

func inventoryTable(name string, items []destroy.Item) ui.Table {
	t := ui.Table{Kind: "inventory", Title: "inventory of " + name, Columns: []string{"kind", "name", "id", "zone", "status"},
		Empty: "it is empty", Verbose: true}
	for _, it := range items {
		t.Rows = append(t.Rows, []string{string(it.Kind), it.Name, it.CloudID, it.Zone, it.Status})
	}
	return t
}

// leftTable lists what a failed destroy left, and what it costs.
func leftTable(name string, left []destroy.Item) ui.Table {
	t := ui.Table{Kind: "left", Columns: []string{"kind", "name", "id", "zone", "status", "euros a month"}}
	var total price.Amount
	for _, it := range left {
		month := monthly(it)
		text := ""
		total += month
		if month > 0 {
			text = month.Euros(2)
		}
		t.Rows = append(t.Rows, []string{string(it.Kind), it.Name, it.CloudID, it.Zone, it.Status, text})
	}
	t.Title = fmt.Sprintf("remaining resources of %s, about %s euros a month", name, total.Euros(2))
	return t
}
