package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"bastide/internal/outcome"
	"bastide/internal/secrets"
)

var restoreFlagGroups = []flagGroup{
	{"Which backup", []string{"point", "snapshot", "at", "from", "continue"}},
	{"A namespace", []string{"namespace", "only", "print", "show-secrets"}},
	{"A claim", []string{"claim", "as", "volume"}},
	{"A managed database", []string{"database", "no-trial"}},
	{"etcd, or the whole cluster", []string{"file", "no-digest", "lost", "hold-add-ons", "rebuild"}},
}

func (r *restorer) addFlags(cmd *cobra.Command) {
	o := &r.options
	flags := cmd.Flags()
	flags.StringVarP(&r.live.Namespace, "namespace", "n", "",
		"restore only what is missing from this namespace, while the cluster keeps running")
	flags.StringSliceVar(&r.live.Only, "only", nil,
		"with --namespace: restore or print only this object, given as KIND/NAME")
	flags.StringSliceVar(&r.live.Claims, "claim", nil,
		"with --namespace: replace the data of this claim, and restart its pods")
	flags.StringVar(&r.live.As, "as", "",
		"with --claim: put the data into a new claim of this name, and replace nothing")
	flags.StringSliceVar(&r.live.Volumes, "volume", nil,
		"with --claim: bind the claim to a PersistentVolume that it used before, even if its namespace was deleted, "+
			"or to the volume with this ID at Scaleway")
	flags.StringVar(&o.Database, "database", "",
		"restore only this managed database, from --point or the newest restore point")
	flags.StringVar(&o.Rebuild, "rebuild", "",
		"rebuild a lost estate from the replica, in the file's new location; pass the name of its old bucket")

	flags.StringVar(&o.Point, "point", "", "ID of a restore point, as backup list shows it, or latest")
	flags.StringVar(&o.ID, "snapshot", "", "ID of an etcd snapshot, as etcd list shows it (default: the newest)")
	flags.StringVar(&o.At, "at", "", "use the newest data from before this time, such as 2026-12-24T12:00 (UTC)")
	flags.StringVar(&o.File, "file", "", "restore this etcd snapshot file, written by destroy or talosctl etcd snapshot")
	flags.BoolVar(&o.NoDigest, "no-digest", false,
		"with --file: accept a file copied from a member's disk, which has no etcd digest")
	fromFlag(cmd, &o.From)

	flags.BoolVar(&o.Continue, "continue", false,
		"only continue an interrupted restore, and refuse if there is none")
	flags.StringSliceVar(&o.Lost, "lost", nil,
		"continue without this control plane node: its server is deleted, and its disks are set aside")
	flags.BoolVar(&o.Partial, "partial", false,
		"with --namespace, --point or --database: continue even if some parts cannot be restored")
	flags.BoolVar(&o.NoTrial, "no-trial", false,
		"replace databases without first loading each dump into a scratch database")
	flags.BoolVar(&o.Unsaved, "no-last-snapshot", false,
		"continue even if the current data cannot be saved, and do not test the dumps of that data")
	flags.BoolVar(&r.holdAddOns, "hold-add-ons", false,
		"keep your charts and manifests as they are in the backup (default: backup.holdAddOns in the file)")
	flags.BoolVar(&r.onlyPrint, "print", false, "with --namespace: print its objects, and change nothing")
	flags.BoolVar(&r.showSecrets, "show-secrets", false, "with --print: show the values of Secrets")
	flags.StringVar(&r.typed, "confirm", "", "confirm with the estate's name, instead of typing it at the prompt")
	cmd.Flag("yes").Usage = "do not ask for confirmation, unless data would be replaced"

	completesFrom(cmd, "lost", nodeNames)
	for _, name := range []string{"namespace", "database", "rebuild", "point", "claim", "as", "volume", "only"} {
		completes(cmd, name)
	}
	for _, name := range choosingFlags {
		cmd.Flag(name).Value = &choiceValue{Value: cmd.Flag(name).Value}
	}
}

// choosingFlags say what is restored, and from where. An unset variable in a script must not choose other data.
var choosingFlags = []string{"namespace", "database", "rebuild", "point", "snapshot", "at", "file", "from", "as",
	"claim", "volume", "only"}

// choiceValue remembers all values of a flag. pflag drops an empty item of a list, and all but
// the last of another flag.
type choiceValue struct {
	pflag.Value
	given []string
}

func (v *choiceValue) Set(text string) error {
	if !slices.Contains(v.given, text) {
		v.given = append(v.given, text)
	}
	return v.Value.Set(text)
}

// restoreScope is what a restore brings back, in the words of a message.
type restoreScope string

const (
	ofEtcd      restoreScope = "a restore of etcd alone"
	ofPoint     restoreScope = "the restore of a whole point"
	ofNamespace restoreScope = "--namespace"
	ofClaims    restoreScope = "--namespace with --claim"
	ofDatabase  restoreScope = "--database"
)

// scopesOf has the flags that are not for every scope.
var scopesOf = map[string][]restoreScope{
	"namespace":        {ofNamespace, ofClaims},
	"claim":            {ofClaims},
	"as":               {ofClaims},
	"volume":           {ofClaims},
	"rebuild":          {ofPoint},
	"snapshot":         {ofEtcd, ofNamespace},
	"file":             {ofEtcd, ofNamespace},
	"no-digest":        {ofEtcd, ofNamespace},
	"lost":             {ofEtcd, ofPoint},
	"hold-add-ons":     {ofEtcd, ofPoint},
	"partial":          {ofPoint, ofNamespace, ofDatabase},
	"no-trial":         {ofEtcd, ofPoint, ofDatabase}, // a bare restore may continue that of a point
	"no-last-snapshot": {ofEtcd, ofPoint, ofDatabase},
	"only":             {ofNamespace},
	"print":            {ofNamespace},
	"show-secrets":     {ofNamespace},
}

const notRestored = "nothing was restored"

// checkRestoreFlags finds the scope, and refuses flags that are empty, repeated or for another scope.
func checkRestoreFlags(flags *pflag.FlagSet) (scope restoreScope, err error) {
	switch {
	case flags.Changed("database"):
		scope = ofDatabase
	case flags.Changed("namespace") && flags.Changed("claim"):
		scope = ofClaims
	case flags.Changed("namespace"):
		scope = ofNamespace
	case flags.Changed("point"), flags.Changed("rebuild"):
		scope = ofPoint
	default:
		scope = ofEtcd
	}
	flags.Visit(func(f *pflag.Flag) {
		if err == nil {
			err = checkRestoreFlag(f, scope)
		}
	})
	if err == nil && isOn(flags.Lookup("show-secrets")) && !isOn(flags.Lookup("print")) {
		err = outcome.Refuse(notRestored, "--show-secrets is only for --print", "add --print, or leave it out")
	}
	return scope, err
}

// isOn is false for a switch that is off, and for a list without items.
func isOn(f *pflag.Flag) bool { return f.Value.String() != f.DefValue }

func checkRestoreFlag(f *pflag.Flag, scope restoreScope) error {
	value := f.Value.String()
	choice, chooses := f.Value.(*choiceValue)
	scopes, limited := scopesOf[f.Name]
	switch {
	case chooses && len(choice.given) > 1 && f.Value.Type() == "string":
		return outcome.Refuse(notRestored, fmt.Sprintf("--%s is given more than once: %q", f.Name, choice.given),
			"give it once; to restore several, run the command for each")
	case chooses && slices.ContainsFunc(choice.given, func(v string) bool { return strings.Trim(v, "/ \t\r\n") == "" }):
		return outcome.Refuse(notRestored, "--"+f.Name+" is empty",
			"give it a value; in a script, check that its variable is set")
	case f.Name == "from" && value != secrets.FromStore && value != secrets.FromReplica:
		return outcome.Refuse(notRestored, "--from does not know "+value, "use --from store or --from replica")
	case f.Name == "as" && scope == ofNamespace:
		return outcome.Refuse(notRestored, "--as needs --claim, because a namespace comes back only under its own name",
			"name the claim to copy, or leave --as out")
	case limited && isOn(f) && !slices.Contains(scopes, scope):
		return outcome.Refuse(notRestored, fmt.Sprintf("--%s cannot be used with %s", f.Name, scope),
			fmt.Sprintf("use it for %s, for example; --help has a command for each symptom", scopes[0]))
	}
	return nil
}
