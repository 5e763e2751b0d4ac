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
		Short: "Print commands that create the estate's least-privilege API keys",
		Long: `Print a script of scw commands that creates the estate's IAM applications, policies and
API keys, each with the least privileges possible. The script includes only the API keys
that the file needs:

  bastide           for admins and CI, to create, change and delete the estate
  ci                for readers and plans in CI, with read-only access
  cloud-controller  for the cloud controller, which manages load balancers
  storage           for the storage driver, which creates and attaches volumes
  backup            for the backup job, which uploads etcd snapshots
  maintain          for the maintenance pod
  secrets           for a program that reads values from Secret Manager
  objects           for your application, to use its buckets
  registry-pull     for pods or nodes, to pull images from the registry

With NAME, the script covers only that API key. The name cluster stands for all API keys
that bastide up gives to programs in the cluster.

Read the script before you pipe it to sh. It stops at the first error. Each run sets the
permissions again, but creates an API key only if there is none or the last one expires
soon. New API keys respect your organization's maximum key lifetime.

This command itself changes nothing in IAM. If you have an API key, it shows the
project's name, and warns if a new estate would share the project with other resources.`,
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
			needed := iam.After(a.scriptPreamble(), iam.Within(days, iam.Needed(e)))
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
		"create a new API key even if the current one does not expire soon")
	cmd.Flags().IntVar(&days, "days", iam.KeyDays, "maximum lifetime of a new API key, in days")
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
