package cli

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"bastide/internal/addons"
	"bastide/internal/outcome"
	"bastide/internal/session"
	"bastide/internal/talos/config"
)

func (a *app) renderCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "render", Short: "Show what bastide sends to the nodes and the cluster"}
	cmd.AddCommand(a.renderMachinesCommand(), a.renderAddOnsCommand())
	return cmd
}

func (a *app) renderMachinesCommand() *cobra.Command {
	var dir, gateway string
	var secret bool
	cmd := env(&cobra.Command{
		Use:   "machines ENV",
		Short: "Render every node's machine configuration",
		Long: `Show the Talos configuration of every node. Only harmless fields have their values,
unless you add --show-secrets. Without a secrets bundle, bastide uses a throwaway one. The same input
always gives the same output. Scaleway is not asked: the gateway's public address is
192.0.2.1 unless you set --gateway-address.`,
		Example: `  bastide render machines envs/staging
  bastide render machines envs/staging --out rendered/`,
		RunE: func(cmd *cobra.Command, args []string) error {
			address, err := netip.ParseAddr(gateway)
			if err != nil {
				return outcome.Refuse("--gateway-address "+gateway+" is not an address", err.Error(), "give an IPv4 address")
			}
			return a.with(session.Config{}, func(_ context.Context, s *session.Session) error {
				rendered, err := s.RenderMachines(address, secret)
				if err != nil {
					return err
				}
				return a.writeMachines(rendered, dir)
			})(cmd, args)
		},
	})
	flags := cmd.Flags()
	flags.StringVar(&dir, "out", "", "write one file for each node to this folder")
	flags.StringVar(&gateway, "gateway-address", config.StandIn.String(), "the gateway's public address")
	flags.BoolVar(&secret, "show-secrets", false, "show secrets; needs the real secrets bundle")
	return cmd
}

func (a *app) renderAddOnsCommand() *cobra.Command {
	forms := map[string]addons.Form{"show-secrets": addons.WithSecrets, "without-secrets": addons.WithoutSecrets, "explain": addons.Explained}
	cmd := &cobra.Command{
		Use:   "addons ENV [NAME]",
		Short: "Render the Kubernetes objects of the add-ons",
		Long: `Show the objects that up applies for each add-on, or for one. Values of Secrets are
masked. So is all but harmless fields, if you supplied manifests or values. --show-secrets
and --without-secrets mask nothing. The same file always gives the same output. No
cluster is asked. Charts that are not in the environment's cache are downloaded.`,
		Example: `  bastide render addons envs/staging
  bastide render addons envs/staging traefik --show-secrets
  bastide render addons envs/staging cilium --explain`,
		Args: cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.with(session.Config{}, func(ctx context.Context, s *session.Session) error {
				form := addons.Masked
				for flag, f := range forms {
					if cmd.Flags().Changed(flag) {
						form = f
					}
				}
				rendered, err := s.RenderAddOns(ctx, append(args, "")[1], form)
				for _, r := range rendered {
					if err == nil {
						err = a.ui.Reveal("add-on", r.Name, "# "+r.Name+"\n"+string(r.Text))
					}
				}
				return err
			})(cmd, args)
		},
	}
	cmd.Flags().Bool("show-secrets", false, "show all values, also of Secrets")
	cmd.Flags().Bool("without-secrets", false, "leave Secrets out, for git")
	cmd.Flags().Bool("explain", false, "show instead which values bastide sets, and why")
	cmd.MarkFlagsMutuallyExclusive(slices.Sorted(maps.Keys(forms))...)
	return cmd
}

func (a *app) writeMachines(machines []session.RenderedMachine, dir string) error {
	var files []string
	for i, m := range machines {
		if dir == "" {
			text := "# " + m.Node + "\n" + string(m.Text)
			if i > 0 && a.output != "json" { // in JSON, each is its own document
				text = "---\n" + text
			}
			if err := a.ui.Reveal("machine", m.Node, text); err != nil {
				return err
			}
			continue
		}
		file := filepath.Join(dir, m.Node+".yaml")
		err := os.MkdirAll(dir, 0o700)
		if err == nil {
			err = os.WriteFile(file, m.Text, 0o600)
		}
		if err != nil {
			return outcome.Fail("the configuration of "+m.Node+" was not written", err.Error(), "name another folder with --out")
		}
		files = append(files, file)
	}
	if dir != "" {
		a.ui.Result("machines", fmt.Sprintf("%d machine configurations written to %s", len(machines), dir),
			map[string][]string{"files": files})
	}
	return nil
}
