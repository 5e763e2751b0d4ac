package cli

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/rehearsal"
	"bastide/internal/sim"
)

// The commands that work without an API key.
var (
	offlineCommands = []string{"cost", "gitops password", "init", "render addons", "render estate", "render machines",
		"secrets fingerprint", "secrets keygen", "secrets list", "validate"}
	// With an API key, these read the removed age keys from the bucket, and write them into the environment.
	encryptingCommands = []string{"secrets import", "secrets new", "secrets rekey", "secrets remove", "secrets set"}
)

func isOffline(cmd *cobra.Command) bool {
	return isOneOf(cmd, offlineCommands) || (cmd.Name() == "graph" && isSet(cmd, "offline"))
}

func isOneOf(cmd *cobra.Command, names []string) bool {
	return slices.Contains(names, strings.TrimPrefix(cmd.CommandPath(), "bastide "))
}

// isSet reports whether a command has a boolean flag, and it is true.
func isSet(cmd *cobra.Command, name string) bool {
	flag := cmd.Flags().Lookup(name)
	return flag != nil && flag.Value.String() == "true"
}

// foldersOf returns the environments whose account a command uses.
func foldersOf(cmd *cobra.Command, args []string) []string {
	startsOwnRegion := cmd.Name() == "rehearse" && !isSet(cmd, "twin") && !isSet(cmd, "restore-drill")
	comparesFiles := cmd.Name() == "diff"

	switch {
	case startsOwnRegion, comparesFiles, isSet(cmd, "in-cluster"): // the pod's volume is no environment
		return nil
	case strings.HasSuffix(cmd.Use, " ENV...") && len(args) > 1: // the overview has a row for a folder without a file
		return slices.DeleteFunc(slices.Clone(args), func(env string) bool {
			_, err := os.Stat(estate.FileOf(env))
			return errors.Is(err, fs.ErrNotExist)
		})
	case cmd.Name() == "init":
		return args
	case environmentOf(cmd, args) != "":
		return args[:1]
	}
	return nil
}

// binder decides which account a command uses, and knows whether that is simulated.
type binder struct {
	binding   *rehearsal.Binding // nil unless a rehearsal created the environment
	simulated atomic.Bool        // the command's results come from a simulated region
}

// bind chooses the account by the environment instead of by the shell, if a rehearsal created the environment. It
// changes the variables of this process, so that the programs which it starts get them too.
func (r *binder) bind(cmd *cobra.Command, args []string, notice func(string)) error {
	r.simulated.Store(os.Getenv("SCW_ACCESS_KEY") == sim.AccessKey) // this holds even if the region does not answer

	folders := foldersOf(cmd, args)
	if len(folders) == 0 {
		return nil
	}

	b, err := commonBinding(folders)
	switch {
	case err != nil:
		return err
	case b == nil && isOffline(cmd):
		return nil
	case b == nil:
		return refuseRealFolders(folders)
	case !b.Running() && !isOffline(cmd) && !isOneOf(cmd, encryptingCommands):
		return outcome.Refuse("the simulated region of "+folders[0]+" has ended",
			b.Marker+" marks the environment as a rehearsal's copy, which never uses a real account",
			advice.Sayf("for the real estate, name your original environment; for a new rehearsal, run `%s`",
				advice.Bastide("rehearse", "ORIGINAL", "--keep")))
	}

	r.binding = b
	r.simulated.Store(true)
	ageKey := os.Getenv(rehearsal.AgeKeyVariable)
	if err := replaceVariables(b.Environ(os.Environ())); err != nil {
		return err
	}
	if err := keepPerson(cmd, b, folders[0], ageKey, notice); err != nil {
		return err
	}
	if err := enterRegion(strings.Fields(cmd.CommandPath())[1:]); err != nil {
		return outcome.Refuse("nothing was done", "", "").Because(err)
	}
	return nil
}

// commonBinding returns the binding of all environments. It refuses a mix, because one process uses one account.
func commonBinding(folders []string) (*rehearsal.Binding, error) {
	first, err := rehearsal.BindingOf(folders[0])
	if err != nil {
		return nil, err
	}

	for _, folder := range folders[1:] {
		other, err := rehearsal.BindingOf(folder)
		if err != nil {
			return nil, err
		}
		if !first.Equal(other) {
			return nil, outcome.Refuse(folders[0]+" and "+folder+" cannot be read together",
				"one of them belongs to a rehearsal, and the other is not in its simulated region",
				"run the command once for each")
		}
	}
	return first, nil
}

// refuseRealFolders keeps the user's own environments out of a rehearsal's region. The simulated estate has their name,
// so its secrets and snapshots would end up in them.
func refuseRealFolders(folders []string) error {
	shell := rehearsal.BindingOfShell(os.Getenv)
	if shell == nil {
		return nil
	}

	for _, folder := range folders {
		e, _, err := estate.LoadFor(folder, estate.Place)
		if err != nil || shell.HasKeysOf(e) { // the command itself reports a broken file
			continue
		}
		return outcome.Refuse(folder+" is not part of the rehearsal in "+shell.Dir,
			"this shell has the rehearsal's variables, from env.sh or door, so it leads to the simulated region",
			"for the real estate, open a new shell; for the simulated one, name the copy in "+shell.Dir)
	}
	return nil
}

// replaceVariables gives this process exactly these variables. The last value of a name counts.
func replaceVariables(environ []string) error {
	if slices.Equal(environ, os.Environ()) {
		return nil
	}

	os.Clearenv()
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		if name == "" {
			continue
		}
		if err := os.Setenv(name, value); err != nil {
			return err
		}
	}
	return nil
}

// scriptPreamble returns the lines that bind a printed script as this process is bound. A shell that reads the script
// from a pipe does not inherit this process's variables.
func (r *binder) scriptPreamble() string {
	if r.binding == nil {
		return ""
	}
	return r.binding.Preamble()
}

// noteUnboundAdvice warns of advice that would reach the real account if it were pasted into the user's shell.
func (r *binder) noteUnboundAdvice(err error, notice func(string)) {
	summary, do := outcome.Explain(err)
	if r.binding != nil && strings.Contains(summary+do.Text, "scw ") {
		notice(advice.Sayf("this estate is simulated, so run scw only with `%s`, or in a shell that has sourced %s",
			advice.Bastide("door", advice.Env, "--", "COMMAND"), r.binding.Script()).Text)
	}
}
