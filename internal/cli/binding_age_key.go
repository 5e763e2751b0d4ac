package cli

import (
	"os"

	"github.com/spf13/cobra"

	"bastide/internal/outcome"
	"bastide/internal/rehearsal"
	"bastide/internal/vault/keyvar"
)

// keepPerson makes a bound command act as the owner of the age key that the shell had named, instead of as the
// rehearsal's admin. One shell often serves several estates, so a stranger's key stops only the commands whose
// credentials outlast them.
func keepPerson(cmd *cobra.Command, b *rehearsal.Binding, env, given string, notice func(string)) error {
	if given == "" {
		return nil
	}
	if identity, known := b.IdentityFor(env, given, ageKeyText(given)); known {
		return os.Setenv(rehearsal.AgeKeyVariable, identity)
	}
	if given == os.Getenv(rehearsal.AgeKeyVariable) { // nothing has replaced it
		return nil
	}

	unknown := "this rehearsal does not recognise the age key in " + rehearsal.AgeKeyVariable
	if isOneOf(cmd, []string{"kubeconfig", "talosconfig"}) {
		return outcome.Refuse("no credentials were written", unknown,
			"add its owner to people in "+env+", and apply the file; or unset the variable to get the simulated "+
				"admin's credentials")
	}
	notice(unknown + ", so you act as its admin, with a throwaway key")
	return nil
}

// ageKeyText returns the key in the variable's value, or in the file that it names. A pipe can be read only once, so it
// is left alone.
func ageKeyText(value string) []byte {
	if info, err := os.Stat(value); err != nil || !info.Mode().IsRegular() {
		return keyvar.Key(value)
	}
	text, _ := os.ReadFile(value) // an unreadable key is an unknown one
	return text
}
