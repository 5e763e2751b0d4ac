package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/google/uuid"
	"github.com/spf13/cobra"

	"bastide/internal/command/rehearse"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/rehearsal"
	"bastide/internal/sim"
	"bastide/internal/sim/fault"
	"bastide/internal/sim/metal"
	"bastide/internal/sim/node"
	"bastide/internal/sim/pod"
	"bastide/internal/sim/podnetwork"
	"bastide/internal/sim/program"
)

// child runs this program as a part of a node: etcd of a simulated node, or the firmware or kubelet
// of a real one.
func child(ctx context.Context, s Streams, args []string) (outcome.Code, bool) {
	var err error
	switch name := filepath.Base(os.Args[0]); {
	case name == "kubelet":
		err = metal.Kubelet(args)
	case name == "flanneld":
		err = podnetwork.Daemon(ctx, s.Err)
	case name == "flannel":
		err = podnetwork.Plugin(s.In, s.Out)
	case slices.Contains(podnetwork.CiliumPrograms, name):
		err = podnetwork.Cilium(ctx, name, s.Err)
	case len(args) > 0 && args[0] == node.EtcdCommand:
		err = node.RunEtcd(args[1:])
	case len(args) > 0 && args[0] == metal.BootCommand:
		err = metal.Boot()
	default:
		var known bool
		if known, err = pod.Run(ctx, name, args, s.Err); !known {
			return 0, false
		}
	}
	if err != nil {
		fmt.Fprintln(s.Err, err)
		return outcome.Failed, true
	}
	return outcome.Done, true
}

// enterRegion moves this process into the network of a region with real nodes. Outside it, a command would
// send packets for the region's public addresses to the internet.
func enterRegion(args []string) error {
	network := os.Getenv(sim.NetworkVariable)
	if network == "" ||
		len(args) > 0 && (args[0] == "sim" || args[0] == "rehearse" || strings.HasPrefix(args[0], "sim-")) {
		return nil
	}
	if err := metal.Enter(network); err != nil {
		return fmt.Errorf(
			"cannot enter the network of the simulated region: %w\nRun the command as root. If the region has ended, "+
				"run `unset %s`", err, sim.NetworkVariable)
	}
	return nil
}

func init() { add("start", (*app).simCommand) }

func (a *app) simCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "sim",
		Short: "Run a simulated region: Scaleway's API, Talos nodes, etcd and the Kubernetes API",
	}
	cmd.AddCommand(a.simServeCommand(), a.simEnvCommand(), a.simStopCommand())
	return cmd
}

// defaultProject is the project of a region without a seed.
const defaultProject = "11111111-1111-4111-8111-111111111111"

const nodesUsage = "simulated or real: real nodes run Talos itself (see docs/simulator.md#real-talos-nodes)"

type simFlags struct {
	listen, dir, faults, seed, project, region, zone, log, nodes string
	speed                                                        float64
	forget, offline                                              bool
}

func (a *app) simServeCommand() *cobra.Command {
	var f simFlags
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Run a simulated region in the foreground",
		Long: `Run a simulated region in the foreground. It listens on one loopback port, and stores
its disks in a folder. "bastide sim env" prints the variables that point clients to it.
Its web pages under /sim/ show every API call and the whole state.

If a node needs a Kubernetes version that is not on this machine, the simulated region
downloads it. If the chart of a built-in add-on is unavailable, the region serves a
stand-in. bastide never saves a chart from the simulated region into an environment.`,
		Example: `  bastide sim serve --speed 20 &
  eval "$(bastide sim env)"
  scw instance server list`,
		RunE: func(cmd *cobra.Command, _ []string) error { return a.simServe(cmd.Context(), f) },
	}
	flags := cmd.Flags()
	flags.StringVar(&f.listen, "listen", "127.0.0.1:8700", "loopback address and port; port 0 picks a free one")
	flags.StringVar(&f.dir, "dir", sim.DefaultDir(), "folder for disks, process files and region.json")
	flags.Float64Var(&f.speed, "speed", 1, "how many times faster than a real region to run")
	flags.StringVar(&f.faults, "faults", "", "file with a fault script (see docs/simulator.md#fault-scripts)")
	flags.StringVar(&f.seed, "seed", "", "file with the initial state: project, snapshots, SSH key, domains, permissions")
	flags.StringVar(&f.project, "project", "", "default project of sim env (default: the seed's, or "+defaultProject+")")
	flags.StringVar(&f.region, "region", "fr-par", "default region of sim env")
	flags.StringVar(&f.zone, "zone", "fr-par-1", "default zone of sim env")
	flags.StringVar(&f.nodes, "nodes", "simulated", nodesUsage)
	completes(cmd, "nodes", "simulated", "real")
	flags.StringVar(&f.log, "log", "", "write the simulator's own log to this file (default: no log)")
	flags.BoolVar(&f.offline, "offline", false, offlineUsage)
	flags.BoolVar(&f.forget, "forget", false, "end when standard input closes, and delete the folder")
	_ = flags.MarkHidden("forget") // for restore drills, whose region holds the user's data
	return cmd
}

func (a *app) simServe(ctx context.Context, f simFlags) (err error) {
	o, err := f.options(a.getenv)
	if err != nil {
		return err
	}
	o.Kubernetes = rehearse.Kubernetes(a.ui, f.offline).Folder
	if f.forget {
		var end context.CancelCauseFunc
		ctx, end = context.WithCancelCause(ctx)
		go func() {
			_, _ = io.Copy(io.Discard, a.In)
			end(io.EOF) // the rehearsal was killed; otherwise it sends a signal
		}()
		defer func() { err = errors.Join(err, rehearsal.ForgetRegion(f.dir, errors.Is(context.Cause(ctx), io.EOF))) }()
	}
	r, err := sim.Start(o)
	if err != nil {
		return outcome.Fail("the simulated region did not start", err.Error(),
			"free the port or the folder, or name others with --listen and --dir")
	}
	a.ui.Result("region", fmt.Sprintf("simulated region at %s, %g times real speed\nclients: eval \"$(bastide sim env --dir %s)\"",
		r.Access.URL, o.Speed, shell.Path(f.dir)), r.Access.Public())
	return errors.Join(r.Wait(ctx), r.Close())
}

func (f simFlags) options(getenv func(string) string) (sim.Options, error) {
	if err := cmp.Or(rehearse.CanSimulate(false), checkSpeed(f.speed)); err != nil {
		return sim.Options{}, err
	}
	host, _, err := net.SplitHostPort(f.listen)
	if ip := net.ParseIP(host); err != nil || ip == nil || !ip.IsLoopback() {
		return sim.Options{}, outcome.Refuse("--listen "+f.listen+" is not possible",
			"the simulated region hands out credentials, so only this machine may reach it",
			"give a loopback address and a port, such as 127.0.0.1:8700")
	}
	o := sim.Options{Listen: f.listen, Dir: f.dir, Speed: f.speed, Log: slog.New(slog.DiscardHandler)}
	o.Sealed = rehearsal.Drilled(f.dir)
	o.Access = sim.Access{AccessKey: sim.AccessKey, SecretKey: uuid.NewString(), Project: defaultProject, Region: f.region, Zone: f.zone}
	if old, err := sim.ReadAccess(f.dir); err == nil && old.Alive() {
		return o, outcome.Refuse("a simulated region already runs in "+f.dir, fmt.Sprintf("process %d answers at %s", old.PID, old.URL),
			advice.Sayf("stop it with `%s`, or name another folder with --dir", advice.Bastide("sim", "stop")))
	}
	if err := f.read(&o); err != nil {
		return o, err
	}
	if err := f.programs(&o, getenv); err != nil {
		return o, err
	}
	if err := os.MkdirAll(f.dir, 0o700); err != nil {
		return o, outcome.Refuse("cannot create the simulator's folder", err.Error(), "name another with --dir")
	}
	if f.log != "" {
		w, err := os.OpenFile(f.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			return o, outcome.Refuse("cannot write the log", err.Error(), "name a writable file")
		}
		o.Log = slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	return o, nil
}

// read reads the files that the flags name.
func (f simFlags) read(o *sim.Options) error {
	if f.faults != "" {
		text, err := os.ReadFile(f.faults)
		if err != nil {
			return outcome.Refuse("cannot read the fault script", err.Error(), "name a readable file")
		}
		if o.Faults, err = fault.Parse(text); err != nil {
			return outcome.Refuse("the fault script "+f.faults+" is not valid", err.Error(),
				"see docs/simulator.md#fault-scripts for its form")
		}
	}
	if f.seed != "" {
		text, err := os.ReadFile(f.seed)
		if err != nil {
			return outcome.Refuse("cannot read the seed", err.Error(), "name a readable file")
		}
		if o.Seed, o.Elsewhere, err = sim.ParseSeed(text); err != nil {
			return outcome.Refuse("the seed "+f.seed+" is not valid", err.Error(),
				"see docs/develop/simulator.md for its form")
		}
		o.Access.Project = o.Seed.Projects[0].ID
	}
	if f.project != "" {
		o.Access.Project = f.project
	}
	return nil
}

// programs finds the programs that the region's nodes run.
func (f simFlags) programs(o *sim.Options, getenv func(string) string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	o.EtcdProgram = []string{self, node.EtcdCommand}
	o.Charts = filepath.Join(program.Dir(getenv), "charts")
	talos := ""
	if len(o.Seed.Snapshots) > 0 {
		talos = o.Seed.Snapshots[0].Image.Version
	}
	o.Real, err = realNodes(f.nodes, talos, "", getenv)
	return err
}

// realNodes finds the programs of real nodes and refuses versions that they cannot run. An empty
// version is not known yet. For simulated nodes it returns nil.
func realNodes(nodes, talos, kubernetes string, getenv func(string) string) (map[string]string, error) {
	switch nodes {
	case "simulated":
		return nil, nil
	case "real":
	default:
		return nil, outcome.Refuse("--nodes "+nodes+" is not possible", "nodes are simulated or real",
			"give --nodes simulated or --nodes real")
	}
	programs, err := metal.Find(func(name string) (string, error) { return program.Find(getenv, name) })
	if err != nil {
		return nil, outcome.Refuse("this machine cannot run real Talos nodes", err.Error(),
			"run `make nodes` for the programs, or name their folder in BASTIDE_TOOLS; or remove --nodes real")
	}
	if talos != "" {
		err = metal.Runs(programs, talos)
	}
	if err == nil && kubernetes != "" {
		err = metal.RunsKubernetes(programs, kubernetes)
	}
	if err != nil {
		return nil, outcome.Refuse("real nodes cannot run these versions", err.Error(), "choose another version, or remove --nodes real")
	}
	return programs, nil
}

// checkSpeed refuses speeds at which time would stand still.
func checkSpeed(speed float64) error {
	if speed > 0 && !math.IsInf(speed, 1) {
		return nil
	}
	return outcome.Refuse(fmt.Sprintf("--speed %g is not possible", speed),
		"it says how many times faster than a real region",
		"give a number above 0, such as 20")
}

func (a *app) simEnvCommand() *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use:     "env",
		Short:   "Print the variables that point any Scaleway client to the simulated region",
		Example: `  eval "$(bastide sim env)"`,
		RunE: func(*cobra.Command, []string) error {
			access, err := sim.ReadAccess(dir)
			if err != nil {
				return outcome.Refuse("no simulated region was found in "+dir, err.Error(),
					advice.Sayf("start one with `%s`, or name its folder with --dir", advice.Bastide("sim", "serve")))
			}
			if !access.Alive() {
				return outcome.Refuse("no simulated region runs in "+dir, fmt.Sprintf("its process %d has ended", access.PID),
					advice.Sayf("start one with `%s`, or name the folder of another with --dir", advice.Bastide("sim", "serve")))
			}
			return a.ui.Reveal("exports", access.URL, shell.Exports(access.Shell()))
		},
	}
	cmd.Flags().StringVar(&dir, "dir", sim.DefaultDir(), "folder of the simulated region")
	return cmd
}

func (a *app) simStopCommand() *cobra.Command {
	var dir string
	cmd := &cobra.Command{
		Use:     "stop [DIR]",
		Short:   "Stop the simulated region that runs in a folder",
		Long:    "Stop a simulated region. DIR is the folder that you gave to rehearse or to sim serve.",
		Example: "  bastide sim stop play",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 && cmd.Flags().Changed("dir") {
				return outcome.Refuse("the folder is named twice", "--dir means the same as the argument", "omit --dir")
			}
			if len(args) > 0 {
				dir = args[0]
			}
			dir = rehearsal.RegionIn(dir)
			access, err := sim.ReadAccess(dir)
			if err != nil || !access.Alive() {
				a.ui.Notice("no region runs in " + dir)
				return nil
			}
			if err := stopRegion(cmd.Context(), access); err != nil {
				return err
			}
			text := "stopped the simulated region. Its files stay in " + dir + " until you delete them"
			if rehearsal.Drilled(dir) {
				text += ". They hold your cluster's Secrets from the restore drill or the twin"
			}
			a.ui.Notice(text)
			return nil
		},
	}
	cmd.Flags().StringVar(&dir, "dir", sim.DefaultDir(), "the same as DIR")
	return cmd
}

// stopRegion stops a region and waits for its end.
func stopRegion(ctx context.Context, access sim.Access) error {
	if err := syscall.Kill(access.PID, syscall.SIGTERM); err != nil {
		return outcome.Fail(fmt.Sprintf("the region's process %d could not be stopped", access.PID), err.Error(), "stop it by hand")
	}
	deadline := time.After(30 * time.Second)
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for access.Alive() {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-deadline:
			return outcome.Fail(fmt.Sprintf("the region's process %d did not end", access.PID), "it did not react for 30 seconds",
				"stop it by hand")
		case <-tick.C:
		}
	}
	return nil
}
