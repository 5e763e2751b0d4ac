package cli

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"bastide/internal/estate/iam"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// rights is the JSON output of iam.
type rights struct {
	Estate       string        `json:"estate"`
	Project      string        `json:"project"`
	Applications []application `json:"applications"`
}

type application struct {
	iam.Application
	Commands []string `json:"commands"`
}

func init() { add("create", (*app).iamCommand) }

func (a *app) iamCommand() *cobra.Command {
	var newKey bool
	var days int
	cmd := &cobra.Command{
		Use:   "iam ENV [NAME]",
		Args:  cobra.RangeArgs(1, 2),
		Short: "Print the least rights that the estate needs, as commands to run",
		Long: `Print the scw commands that create IAM applications, policies and API keys for the
estate, each with the least rights: for bastide, for plans in CI, the cloud
controller, the storage driver, reading secrets, and pulling images. Only what the
file uses is included. With NAME, such as cloud-controller, it prints the commands for this one.
The name cluster stands for all keys that bastide up gives to programs in the cluster.
Read the commands before you pipe them to sh. They stop at the first error. Each run
sets the rights again, and creates a key only if the last one expires soon. New keys
fit your organization's limit on their life.

bastide itself does not change IAM. If you have an API key, this command names the
project, and warns if a new estate would share it.`,
		Example: `  bastide iam envs/staging
  bastide iam envs/staging cluster
  bastide iam envs/staging cloud-controller
  bastide iam envs/staging --output json`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if days < 1 || days > iam.KeyDays {
				return outcome.Refuse(fmt.Sprintf("--days cannot be %d", days),
					fmt.Sprintf("a key lives for 1 to %d days", iam.KeyDays), "write a number such as 29")
			}
			e, err := a.loadEstate(args[0])
			if err != nil {
				return err
			}
			if err := e.Complete(); err != nil {
				return err
			}
			needed := iam.Within(days, iam.Needed(e))
			if err := ownSecrets(needed); err != nil {
				return err
			}
			if len(args) == 2 {
				needed = iam.Select(e, needed, args[1])
			}
			if len(needed) == 0 {
				return outcome.Refuse("the estate needs no key for "+args[1], "the file does not use it",
					advice.Sayf("`%s` lists the keys that it needs", advice.Bastide("iam", advice.Env)))
			}

			a.showProject(cmd.Context(), e)
			if a.output != "json" {
				_, err := io.WriteString(a.out, iam.Script(e, needed, newKey))
				return err
			}
			out := rights{Estate: e.Name, Project: e.Scaleway.Project}
			for _, v := range needed {
				out.Applications = append(out.Applications, application{v, v.Commands(newKey)})
			}
			a.ui.Result("iam", "", out)
			return nil
		},
	}
	cmd.Flags().BoolVar(&newKey, "new-key", false,
		"create a key even if the application has one that does not expire soon")
	cmd.Flags().IntVar(&days, "days", iam.KeyDays, "the most days that a new key lives")
	flag := cmd.Flags().Lookup("days")
	flag.Value = dayCount{flag.Value}
	return cmd
}

// ownSecrets refuses applications that would store their keys in one secret.
func ownSecrets(all []iam.Application) error {
	owner := map[string]string{}
	for _, v := range all {
		if other, taken := owner[v.Secret]; taken && v.Secret != "" {
			return outcome.Refuse(other+" and "+v.Name+" share the secret "+v.Secret,
				"each key has other rights, and one would replace the other",
				"remove `key` from these add-ons in the file, or give each another name")
		}
		owner[v.Secret] = v.Name
	}
	return nil
}
