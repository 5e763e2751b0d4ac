// Package cli is the command line, with one file for each command or a few that belong together. Commands parse flags,
// call an operation and print its result.
package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/session"
	"bastide/internal/session/caller"
	"bastide/internal/ui"
)

type Streams struct{ In, Out, Err *os.File }

// app is shared by all commands.
type app struct {
	Streams
	reporting
	debugging
	binder
	owner        ownerCheck
	hangUp       hangUp
	doors        openDoors
	out          *sink // standard output, except for the command behind the door
	getenv       func(string) string
	ui           ui.Printer
	heartbeat    ui.Heartbeat
	command      string // shown to others, such as "bastide up"
	line         string // the whole command line
	args         []string
	repeated     []string // see repeatedFlags
	yes, verbose bool     // the flags of these names
	typed        string   // the estate's name, given with --confirm
	readmit      []string // of --readmit
	output       string
	noColor      bool
	ownAddress   string // of --caller-address
	timeout      time.Duration
	stockWait    time.Duration
	over         *outcome.Error // the error if --timeout passes
	cancel       context.CancelFunc
	// progress shows notes about nodes; nil if no steps are running.
	progress    atomic.Pointer[ui.Progress]
	waiting     sync.Map    // nodes with a notice that bastide waits for them
	environment atomic.Bool // the command has opened an environment
	resume      string      // the command that continues after a failure; empty if nothing has begun

	warnings pendingWarnings
	arrivals arrivals
}

// Main runs one command line and returns the exit code.
func Main(ctx context.Context, s Streams, args []string) outcome.Code {
	if code, ours := child(ctx, s, args); ours {
		return code
	}
	a := &app{Streams: s, out: &sink{to: s.Out}, getenv: os.Getenv, cancel: func() {}}
	ctx, stop := a.hangUp.begin(ctx)
	defer stop()
	a.out.closed = a.hangUp.pipeClosed
	a.heartbeat.TerminalTaken = func() bool { return ui.TerminalTaken(s.Err) }
	args = withCurrentFolder(args)
	a.repeated = repeatedFlags(args)
	a.redactKeys(args)
	a.line = a.commandLine(args)
	root := a.root()
	root.SetArgs(args)
	root.SetOut(a.out)
	root.SetErr(s.Err)
	root.SetIn(s.In)
	stopHeartbeat := a.heartbeat.Start()
	err := a.checkOutput(explainInterrupt(a.explainTimeout(root.ExecuteContext(activity.With(ctx, &a.heartbeat)))))
	stopHeartbeat()
	a.cancel()
	return a.endReport(a.explain(a.doors.check(err), args))
}

// explain prints the error of a command, and returns its exit code.
func (a *app) explain(err error, args []string) outcome.Code {
	if err == nil {
		return outcome.Done
	}
	if a.ui == nil { // the command line itself was wrong
		a.output = requestedFormat(args)
		a.choosePrinter(false, "")
	}
	var quiet exit
	if errors.As(err, &quiet) {
		return outcome.Code(quiet)
	}
	a.ui.Error(err, printedResume(a.resume, a.output))
	a.noteUnboundAdvice(err, a.ui.Notice)
	a.offerSupport(outcome.CodeOf(err))
	return outcome.CodeOf(err)
}

// choosePrinter creates the printer. With stream, the command's JSON output is its progress.
func (a *app) choosePrinter(stream bool, environment string) {
	o := ui.Detect(a.Out, a.Err, a.getenv, a.noColor)
	o.Out, o.Redactor = a.out, a.redactor
	o.JSON, o.Stream, o.Environment = a.output == "json", stream, environment
	o.Verbose = a.verbose
	o.Simulated = a.simulated.Load
	o.Quiet = a.command == "bastide up" || a.command == "bastide rehearse"
	o.Heartbeat = &a.heartbeat
	o.Partial = !slices.Contains([]string{"bastide plan", "bastide up", "bastide upgrade"}, a.command)
	o.Markdown = a.output == "markdown" && a.command == "bastide plan"
	if a.page != nil {
		a.ui, a.toPage = ui.Record(o, a.page)
		return
	}
	a.ui = ui.New(o)
}

// environmentOf returns the environment that a command line names, if it names exactly one.
func environmentOf(cmd *cobra.Command, args []string) string {
	if several := strings.HasSuffix(cmd.Use, " ENV...") || cmd.Name() == "diff"; several && len(args) > 1 {
		return ""
	}
	if cmd.Flags().Changed("in-cluster") { // the pod's volume is no folder that a person could name
		return session.EstateOfPod(args[0])
	}
	passedOn := strings.Contains(cmd.Use, "[-- ") && cmd.ArgsLenAtDash() == 0 // all arguments are another program's
	if strings.Contains(cmd.Use, " ENV") && len(args) > 0 && !passedOn {
		return args[0]
	}
	return ""
}

// streams marks the commands whose JSON output is their progress.
const streams = "streams"

// exit ends a command with a code and without a message, because everything has been printed.
type exit outcome.Code

func (e exit) Error() string { return fmt.Sprintf("exit code %d", int(e)) }

func (a *app) root() *cobra.Command {
	var version bool
	root := &cobra.Command{
		Use:           "bastide",
		Short:         "Self-hosted Kubernetes clusters on Talos Linux at Scaleway, from one file per environment",
		Long:          introduction + "\n\n" + exitCodes, // for the man page
		SilenceErrors: true,
		SilenceUsage:  true,
		Args:          cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if version {
				a.showVersion()
				return nil
			}
			return cmd.Help()
		},
		PersistentPreRunE: func(cmd *cobra.Command, args []string) error {
			a.command = cmd.CommandPath()
			a.args = args
			a.stockWait, _ = cmd.Flags().GetDuration(stockFlag) // 0 for a command without it
			a.owner.begin(cmd)
			if !slices.Contains(outputs(cmd), a.output) && cmd.Name() == "door" {
				return errNoDashes
			}
			if !slices.Contains(outputs(cmd), a.output) {
				return outcome.Refuse(fmt.Sprintf("--output %s is not known", a.output), cmd.CommandPath()+" has no such format", "use "+strings.Join(outputs(cmd), " or "))
			}
			if err := cmd.ValidateFlagGroups(); err != nil {
				return outcome.Refuse(err.Error(), "these options exclude each other", "see "+cmd.CommandPath()+" --help")
			}
			if err := expandHome(cmd); err != nil {
				return err
			}
			if err := a.beginReport(cmd, args); err != nil {
				return err
			}
			a.env = environmentOf(cmd, args)
			a.choosePrinter(cmd.Annotations[streams] != "", a.env)
			if err := a.bind(cmd, args, a.ui.Notice); err != nil {
				return err
			}
			for _, name := range a.repeated {
				a.ui.Warn("--" + name + " takes one value, so only the last one counts")
			}
			a.limitHeartbeat(cmd)
			a.logCalls(cmd)
			return a.limit(cmd)
		},
	}
	flags := root.PersistentFlags()
	flags.StringVarP(&a.output, "output", "o", "text", "output format: text or json (JSON on stdout, progress on stderr); for plan also markdown")
	completesFrom(root, "output", func(cmd *cobra.Command, _ []string) []string { return outputs(cmd) })
	flags.BoolVar(&a.showQuorum, "show-quorum", false, "print each answer of etcd, for the report of a rehearsal")
	flags.Lookup("show-quorum").Hidden = true
	root.Flags().BoolVar(&version, "version", false, "print the version of this build")
	flags.BoolVar(&a.debug, "debug", false,
		"log each call with its status, time and request ID to stderr, without secrets")
	flags.StringVar(&a.ownAddress, caller.Flag, "",
		"this machine's public IPv4 `address`, for admin.admitCaller; "+caller.Variable+" does the same")
	flags.BoolVar(&a.noColor, "no-color", false, "turn off colours; NO_COLOR does the same")
	flags.DurationVar(&a.timeout, "timeout", 0, "stop after this time, such as 30m (default: each step has its own limit)")
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		if cmd.Name() == "door" && cmd.Flags().NArg() > 1 {
			return errNoDashes
		}
		if err := refuseHabit(cmd, cmd.Flags().Args()); err != nil {
			return err
		}
		return outcome.Refuse(err.Error(), "bastide does not understand the command line",
			flagHint(cmd, err)+"see "+cmd.CommandPath()+" --help")
	})
	for _, g := range groups {
		root.AddGroup(&cobra.Group{ID: g.id, Title: g.title + ":"})
		for _, command := range commands[g.id] {
			c := command(a)
			c.GroupID = g.id
			root.AddCommand(c)
		}
	}
	root.SetHelpCommandGroupID("about")
	root.SetCompletionCommandGroupID("about")
	strict(root)
	spellDurations(root)
	strictHelp(root)
	helpWithOverview(root)
	return root
}

// groups are the tasks. The manual and help all list the commands under their titles.
var groups = []struct{ id, title string }{
	{"start", "Write and rehearse an environment"},
	{"create", "Create and delete"},
	{"access", "Reach the cluster"},
	{"inspect", "Inspect"},
	{"maintain", "Maintain"},
	{"recover", "Back up and recover"},
	{"move", "Take over and hand over"},
	{"about", "About bastide"},
}

var commands = map[string][]func(*app) *cobra.Command{}

// add puts commands into a group. Each file calls it for its own.
func add(group string, own ...func(*app) *cobra.Command) {
	commands[group] = append(commands[group], own...)
}

// outputs are the values of --output.
func outputs(cmd *cobra.Command) []string {
	if cmd.Name() == "plan" {
		return []string{"text", "json", "markdown"}
	}
	return []string{"text", "json"}
}

// Commands are all commands with their help, for man pages and shell completions.
func Commands() *cobra.Command { return new(app).root() }

// strict makes all commands complete their arguments, and refuse wrong ones, in the same way.
func strict(c *cobra.Command) {
	for _, sub := range c.Commands() {
		strict(sub)
	}
	if c.Args == nil {
		c.Args = cobra.NoArgs
	}
	c.ValidArgsFunction = completeArgument
	check := c.Args
	c.Args = func(cmd *cobra.Command, args []string) error {
		if err := refuseHabit(cmd, args); err != nil {
			return err
		}
		if err := check(cmd, args); err != nil {
			return outcome.Refuse(wrongArguments(cmd, args, err), "the command line is "+cmd.UseLine(),
				suggestions(cmd, args)+"see "+cmd.CommandPath()+" --help")
		}
		return nil
	}
	if c.HasSubCommands() && c.RunE == nil {
		c.RunE = func(cmd *cobra.Command, args []string) error {
			return outcome.Refuse(cmd.CommandPath()+" needs a subcommand", "use one of: "+subcommands(cmd),
				"see "+cmd.CommandPath()+" --help")
		}
	}
}

func subcommands(cmd *cobra.Command) string {
	var names []string
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() {
			names = append(names, c.Name())
		}
	}
	return strings.Join(names, ", ")
}
