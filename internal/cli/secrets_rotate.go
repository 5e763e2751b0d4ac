package cli

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/operation"
	"bastide/internal/plan/run"
	"bastide/internal/session"
	"bastide/internal/vault"
)

// authorities is what secrets rotate-ca does besides up: when the nodes have one stage, it begins the next.
type authorities struct{ done bool }

func (a *app) secretsRotateCommand() *cobra.Command {
	var yes, verbose bool
	cmd := env(&cobra.Command{
		Use:   "rotate-ca ENV",
		Short: "Replace the certificate authorities of Talos and Kubernetes",
		Long: `Replace the certificate authorities of Talos and Kubernetes, so that nobody can use an old
talosconfig or kubeconfig any more. All nodes change four times, and each time one control
plane node after the other: they accept the new authorities, get certificates of them, and
forget the old ones. Nothing reboots. The secrets bundle has the new authorities before any
node changes. You can stop or kill the command at any moment: run it again and it continues.`,
		Annotations: map[string]string{streams: "yes"},
		Example:     "  bastide secrets rotate-ca envs/staging",
		RunE: func(cmd *cobra.Command, args []string) error {
			r := &upOperation{app: a, title: "rotate-ca", yes: yes, replace: &authorities{}}
			return a.with(session.Config{Writes: true, Patience: 3 * time.Minute}, func(ctx context.Context, s *session.Session) error {
				err := r.run(ctx, s, verbose)
				if err == nil && r.replace.done {
					a.ui.Notice("the certificate authorities are new. Store " + s.Vault().Path + " where the old one was, give it to your colleagues, and write new " +
						"credentials with `bastide kubeconfig " + s.Path() + "` and `bastide talosconfig " + s.Path() + "`: the old ones do not work any more")
				}
				return err
			})(cmd, args)
		},
	})
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	cmd.Flags().BoolVar(&verbose, "verbose", false, "also list the checks that passed")
	return cmd
}

// words say what each stage does, by the stage that it follows.
var words = map[vault.Stage]string{
	vault.Settled: "all nodes accept new certificate authorities besides the present ones",
	vault.Accept:  "the new certificate authorities sign all certificates; programs in kube-system restart before that",
	vault.Issue:   "the workers forget the old certificate authorities",
	vault.Renew:   "the control plane forgets the old certificate authorities",
	vault.Finish:  "the secrets bundle forgets that they were replaced",
}

func (o *authorities) next(r *upOperation, v *session.Survey) operation.Proposal {
	s := r.session
	if o.done {
		return operation.Proposal{Show: func() {}}
	}
	return operation.Proposal{
		Title: "replace the certificate authorities of " + s.Estate.Name, Besides: true, More: true,
		Show: func() {},
		Ask:  r.asks(r.yes, "Replace the certificate authorities of "+s.Estate.Name+"? Every kubeconfig and talosconfig stops working."),
		Carry: func(ctx context.Context, _ func(run.Event)) error {
			r.yes = true // the stages that follow are what the user agreed to
			r.ui.Notice("next: " + words[v.Stage])
			stage, err := s.AdvanceAuthorities(ctx, v)
			o.done = err == nil && stage == vault.Settled
			return err
		},
	}
}
