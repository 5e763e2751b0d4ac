package cli

import (
	"slices"

	"github.com/spf13/cobra"

	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/outcome/trace"
	"bastide/internal/ui"
	"bastide/internal/vault"
	"bastide/internal/vault/keyvar"
)

// debugging is the state of --debug, and of what else a user sends after a failure.
type debugging struct {
	debug    bool
	redactor *ui.Redactor // of all output
	env      string       // as the command line names it
}

// keyVariables may hold a private key instead of a path.
var keyVariables = []string{vault.IdentityVariable, "BASTIDE_SSH_IDENTITY"}

// redactKeys masks private keys in variables, and those that were given as an argument by mistake.
func (a *app) redactKeys(args []string) {
	a.redactor = ui.Redact(nil)
	values := slices.Clone(args)
	for _, name := range keyVariables {
		values = append(values, a.getenv(name))
	}
	for _, v := range values {
		a.redactor.Add(keyvar.Secrets(v)...)
	}
}

// logCalls applies --debug to the command.
func (a *app) logCalls(cmd *cobra.Command) {
	if a.debug {
		cmd.SetContext(trace.With(cmd.Context(), a.logCall))
	}
}

func (a *app) logCall(line string) { a.ui.Notice("debug: " + line) }

// offerSupport says what to send after a change that failed halfway.
func (a *app) offerSupport(code outcome.Code) {
	if code == outcome.Failed && a.resume != "" && a.env != "" {
		a.ui.Notice("if you need help, `bastide support " + shell.Word(a.env) + "` writes a masked archive to send")
	}
}
