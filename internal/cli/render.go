package cli

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"bastide/internal/command/render"
	"bastide/internal/estate"
	"bastide/internal/estate/gitignore"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/words"
	"bastide/internal/secrets"
	"bastide/internal/session"
)

func init() { add("start", (*app).renderCommand, (*app).validateCommand, (*app).schemaCommand) }

func (a *app) renderCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "render", Short: "Show what bastide sends to the nodes and the cluster"}
	cmd.AddCommand(a.renderEstateCommand(), a.renderMachinesCommand(), a.renderAddOnsCommand(), renderTenantCommand(a))
	return cmd
}

func (a *app) renderMachinesCommand() *cobra.Command {
	var dir, gateway string
	var secret bool
	cmd := env(&cobra.Command{
		Use:   "machines ENV",
		Short: "Render every node's machine configuration",
		Long: `Show the Talos machine configuration of every node. All values except harmless ones are
masked, unless you add --show-secrets. If there is no secrets bundle, bastide uses a
throwaway one. The same input always gives the same output.

The command does not contact Scaleway, so it shows 192.0.2.1 as the gateway's public
address unless you set --gateway-address.`,
		Example: `  bastide render machines envs/staging
  bastide render machines envs/staging --out rendered/`,
		RunE: func(cmd *cobra.Command, args []string) error {
			address, err := netip.ParseAddr(gateway)
			if err != nil {
				return outcome.Refuse("--gateway-address "+gateway+" is not an address", err.Error(), "give an IPv4 address")
			}
			return a.with(session.Config{}, func(ctx context.Context, s operation.Env) error {
				if secret {
					if err := render.ReadPatchSecrets(ctx, s.Session); err != nil {
						return err
					}
				}
				rendered, err := render.Machines(s.Session, address, secret)
				if err != nil {
					return err
				}
				if secret && dir != "" {
					a.ignoreSecrets(s.Estate.Dir, machineFiles(rendered, dir)...)
				}
				return a.writeMachines(rendered, dir)
			})(cmd, args)
		},
	})
	flags := cmd.Flags()
	flags.StringVar(&dir, "out", "", "write one file for each node to this folder")
	flags.StringVar(&gateway, "gateway-address", render.StandIn.String(), "the gateway's public address")
	flags.BoolVar(&secret, "show-secrets", false, "show secrets; needs the real secrets bundle")
	return cmd
}

func (a *app) renderAddOnsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "addons ENV [NAME]",
		Short: "Render the Kubernetes objects of the add-ons",
		Long: `Show the objects that up applies for each add-on, or only for the add-on NAME. The
values in Secrets are masked. If you supplied manifests or chart values, all other
fields are masked too, except harmless ones. --show-secrets and --without-secrets turn
masking off.

The same file always gives the same output. The command does not contact a cluster, but
it downloads charts that are not in the environment's cache.`,
		Example: `  bastide render addons envs/staging
  bastide render addons envs/staging traefik --show-secrets
  bastide render addons envs/staging cilium --explain`,
		Args: cobra.RangeArgs(1, 2),
	}
	cmd.RunE = a.with(session.Config{}, func(ctx context.Context, s operation.Env) error {
		form := render.Forms[""]
		for flag, f := range render.Forms {
			if cmd.Flags().Changed(flag) {
				form = f
			}
		}
		rendered, err := render.AddOns(ctx, s.Session, append(a.args, "")[1], form)
		for _, r := range rendered {
			if err == nil {
				err = a.ui.Reveal("add-on", r.Name, "# "+r.Name+"\n"+string(r.Text))
			}
		}
		return err
	})
	cmd.Flags().Bool("show-secrets", false, "show all values, including those in Secrets")
	cmd.Flags().Bool("without-secrets", false, "omit Secrets, for output that you commit to git")
	cmd.Flags().Bool("explain", false, "instead of the objects, show which values bastide sets, and why")
	cmd.MarkFlagsMutuallyExclusive("explain", "show-secrets", "without-secrets")
	return cmd
}

func machineFiles(machines []render.Machine, dir string) (files []string) {
	for _, m := range machines {
		files = append(files, filepath.Join(dir, m.Node+".yaml"))
	}
	return files
}

func (a *app) writeMachines(machines []render.Machine, dir string) error {
	files := machineFiles(machines, dir)
	for i := 0; dir != "" && i < len(files); i++ { // a patch can have the name of its node too
		if err := refuseForeignFile(files[i], "--out", "version: v1alpha1", "token:", machines[i].Node); err != nil {
			return err
		}
	}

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
		err := os.MkdirAll(dir, 0o700)
		if err == nil {
			err = os.WriteFile(files[i], m.Text, 0o600)
		}
		if err != nil {
			return outcome.Fail("the configuration of "+m.Node+" was not written", err.Error(), "name another folder with --out")
		}
	}
	if dir != "" {
		a.ui.Result("machines", fmt.Sprintf("%d machine configurations written to %s", len(machines), dir),
			map[string][]string{"files": files})
	}
	return nil
}

// validated is the JSON output of validate.
type validated struct {
	Estate   string          `json:"estate"`
	Nodes    int             `json:"nodes"`
	Warnings estate.Problems `json:"warnings"`
}

func (a *app) validateCommand() *cobra.Command {
	return env(&cobra.Command{
		Use:   "validate ENV",
		Short: "Check an estate file, offline and without secrets",
		Example: `  bastide validate examples/private
  bastide validate envs/staging --output json`,
		RunE: func(cmd *cobra.Command, args []string) error {
			e, err := a.loadEstate(args[0])
			if err != nil {
				return err
			}
			if err := errors.Join(operation.RefuseOpenLogins(e), e.RefuseUnmentioned(),
				secrets.RefuseUnencrypted(e, os.Getenv)); err != nil {
				return err
			}
			suspect, err := render.CheckSecrets(e)
			suspect = append(suspect, gitignore.Exposed(cmd.Context(), e.Dir)...)
			for _, p := range suspect {
				a.ui.Warn(p.Error())
			}
			if err != nil {
				return err
			}
			warnings, err := render.Check(e)
			if err != nil {
				if advice := render.StandInAdvice(e, err); advice != "" {
					a.ui.Notice(advice)
				}
				return err
			}
			var others estate.Problems
			for _, w := range append(warnings, render.PatchNotes(e)...) {
				others = append(others, estate.Problem{What: w})
			}
			others = slices.Concat(others, e.Placeholders(), e.Unmet())
			for _, p := range others {
				a.ui.Warn(p.Error())
			}
			all := append(estate.Problems{}, slices.Concat(e.Warnings(), suspect, others)...)
			a.ui.Result("validated", e.Name+" is valid: "+words.Count(len(e.Nodes()), "node"),
				validated{e.Name, len(e.Nodes()), all})
			return nil
		},
	})
}

// loadEstate reads a file, and prints its warnings if the command is one that does.
func (a *app) loadEstate(path string) (*estate.Estate, error) {
	e, err := estate.Load(path)
	if err != nil {
		return nil, outcome.Refuse(path+" is not valid", "", "").Because(err)
	}
	a.showWarnings(e)
	return e, nil
}

func (a *app) schemaCommand() *cobra.Command {
	var partial bool
	cmd := &cobra.Command{
		Use:     "schema",
		Short:   "Print the JSON Schema of the estate file, for editors",
		Example: "  bastide schema > estate.schema.json",
		RunE: func(*cobra.Command, []string) error {
			generate := estate.Schema
			if partial {
				generate = estate.PartialSchema
			}
			schema, err := generate()
			if err == nil {
				// also with --output json: it is JSON, and editors expect only the schema
				_, err = a.out.Write(append(schema, '\n'))
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&partial, "partial", false, "make all fields optional, for a base or a file that extends one")
	return cmd
}
