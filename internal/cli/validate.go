package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/session"
)

// validated is the JSON output of validate.
type validated struct {
	Estate   string          `json:"estate"`
	Nodes    int             `json:"nodes"`
	Warnings estate.Problems `json:"warnings"`
}

func (a *app) validateCommand() *cobra.Command {
	return env(&cobra.Command{
		Use:   "validate ENV",
		Short: "Check an environment file, offline and without secrets",
		Example: `  bastide validate examples/private
  bastide validate envs/staging --output json`,
		RunE: func(_ *cobra.Command, args []string) error {
			e, err := a.loadEstate(args[0])
			if err != nil {
				return err
			}
			warnings, err := session.Check(e)
			if err != nil {
				return err
			}
			for _, w := range warnings {
				a.ui.Warn(w)
			}
			for _, p := range e.Placeholders() {
				a.ui.Warn(p.Error())
			}
			a.ui.Result("validated", fmt.Sprintf("%s is valid: %d nodes", e.Name, len(e.Nodes())),
				validated{e.Name, len(e.Nodes()), append(estate.Problems{}, append(e.Warnings(), e.Placeholders()...)...)})
			return nil
		},
	})
}

// loadEstate reads a file and prints its warnings.
func (a *app) loadEstate(path string) (*estate.Estate, error) {
	e, err := estate.Load(path)
	if err != nil {
		return nil, outcome.Refuse(path+" is not valid", "", "").Because(err)
	}
	for _, w := range e.Warnings() {
		a.ui.Warn(w.Error())
	}
	return e, nil
}

func (a *app) schemaCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "schema",
		Short:   "Print the JSON Schema of the environment file, for editors",
		Example: "  bastide schema > estate.schema.json",
		RunE: func(*cobra.Command, []string) error {
			schema, err := estate.Schema()
			if err == nil {
				_, err = a.out.Write(append(schema, '\n')) // also with --output json: it is JSON, and editors expect only the schema
			}
			return err
		},
	}
}
