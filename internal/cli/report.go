package cli

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/blueprint"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/price"
	"bastide/internal/session"
	"bastide/internal/talos/quorum"
	"bastide/internal/ui"
	"bastide/internal/ui/picture"
	"bastide/internal/ui/report"
)

// reporting is the state of --report.
type reporting struct {
	reportFile string
	page       *report.Report // nil without the option
	toPage     ui.Printer     // prints only there
	showQuorum bool           // print the readings of etcd, for the report of a rehearsal
}

// reports gives a command the option --report.
func (a *app) reports(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().StringVar(&a.reportFile, "report", "", "also write an HTML page to this file, even if the command fails")
	_ = cmd.MarkFlagFilename("report", "html") // the flag exists
	return cmd
}

// changing are the commands that change an estate or its secrets.
var changing = []string{
	"init", "up", "upgrade", "destroy", "import", "restore", "unlock", "autoscale", "image build", "image prune", "etcd snapshot", "etcd check",
	"node cordon", "node uncordon", "node reboot", "node reset", "node replace", "gitops handover", "gitops takeback",
	"secrets new", "secrets import", "secrets rekey", "secrets restore", "secrets rotate-ca",
}

// reportChanges gives --report to the commands that change something.
func (a *app) reportChanges(cmd *cobra.Command) {
	if slices.Contains(changing, strings.TrimPrefix(cmd.CommandPath(), "bastide ")) && cmd.Flags().Lookup("report") == nil {
		a.reports(cmd)
	}
	for _, sub := range cmd.Commands() {
		a.reportChanges(sub)
	}
}

func (a *app) beginReport(cmd *cobra.Command, args []string) error {
	if a.reportFile == "" {
		return nil
	}
	if len(args) > 1 && strings.HasSuffix(cmd.Use, " ENV...") {
		return outcome.Refuse("--report needs one environment", "a page shows one estate", "run the command for each, with a file of its own")
	}
	page := report.New(cmd.Name(), a.redactor.String(cmd.CommandPath()+" "+shell.Command(args...)), Version, time.Now())
	if err := page.Begin(a.reportFile); err != nil {
		return err
	}
	a.page = page
	return nil
}

// endReport writes the page. If it cannot, a command that succeeded fails.
func (a *app) endReport(code outcome.Code) outcome.Code {
	if a.page == nil {
		return code
	}
	err := a.page.End(a.reportFile, code, time.Now())
	switch {
	case err == nil:
		a.ui.Notice("the report is in " + a.reportFile)
	case code == outcome.Done || code == outcome.Changes:
		a.ui.Error(err, "")
		return outcome.Failed
	default:
		a.ui.Warn(err.Error())
	}
	return code
}

// reportMap gives the report the picture of a plan's steps.
func (a *app) reportMap(e *estate.Estate, p plan.Plan) {
	if a.page == nil {
		return
	}
	var steps []blueprint.Step
	for _, action := range p.Actions {
		steps = append(steps, action.Step)
	}
	a.toPage.Result("map", "", picture.MapOf(e, steps))
}

// reportSurvey gives the report the plan and the price, which status does not print.
func (a *app) reportSurvey(ctx context.Context, s *session.Session, v *session.Survey) {
	if a.page == nil || s.AskPrices(ctx) != nil { // the survey has opened the cloud, so it cannot fail
		return
	}
	p, bill := v.Plan(), price.Make(v.Graph, &v.Live, s.Prices(shortWait))
	a.reportMap(s.Estate, p)
	a.toPage.Plan(p, &bill)
}

// quorumReader gets the readings of etcd. It is nil if nobody wants them.
func (a *app) quorumReader() func(quorum.Reading) {
	to := a.toPage
	if a.showQuorum {
		to = a.ui
	}
	if to == nil {
		return nil
	}
	return func(r quorum.Reading) { to.Result("quorum", r.Text, r) }
}
