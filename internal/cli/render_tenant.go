package cli

import (
	"github.com/spf13/cobra"

	"bastide/internal/command/render"
)

func renderTenantCommand(a *app) *cobra.Command {
	var groups, accounts []string
	cmd := &cobra.Command{
		Use:   "tenant ENV NAME",
		Short: "Print the five objects that create a tenant at run time",
		Long: `Print the Namespace, ResourceQuota, LimitRange, NetworkPolicy and RoleBinding of a tenant
that the file does not list. The cluster fills in the file's quota and limits, so you can
build these objects into your own service or chart. Before Kubernetes 1.36, the output
has the file's values instead. The command does not contact a cluster.`,
		Example: `  bastide render tenant envs/staging globex --group oidc:globex
  bastide render tenant envs/staging globex --serviceaccount platform/api`,
		Args: cobra.ExactArgs(2),
		RunE: func(_ *cobra.Command, args []string) error {
			e, err := a.loadEstate(args[0])
			if err != nil {
				return err
			}
			text, err := render.Tenant(e, args[1], groups, accounts)
			if err != nil {
				return err
			}
			return a.ui.Reveal("tenant", args[1], text)
		},
	}
	cmd.Flags().StringArrayVar(&groups, "group", nil, "a Kubernetes group that works in the namespace; can be repeated")
	cmd.Flags().StringArrayVar(&accounts, "serviceaccount", nil,
		"a ServiceAccount that works in the namespace, as NAMESPACE/NAME; can be repeated")
	return cmd
}
