package script

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
)

var (
	localEstate    = regexp.MustCompile(`^with (host path( bare=1)?|local volume)( node=[12])?$`)
	validLocalStep = regexp.MustCompile(`^(lose (host|server|disk)|repair hosts|allow deletion|wait \d+h|recover|` +
		`(status|maintain|up|revert|reinstall|replace|replace other|destroy|remove (node|pool|volumes))( local=1)?` +
		`( (kill-before|kill-after)=` + anyKey(Calls) + `( nth=[1-9]\d*)?)?)$`)
)

// HasHostPath reports whether this is a history of local data in a hostPath.
func (h History) HasHostPath() bool {
	return len(h) > 0 && strings.HasPrefix(string(h[0]), "with host path")
}

// HasLocalVolume reports whether this is a history of a local volume on Elastic Metal.
func (h History) HasLocalVolume() bool {
	return len(h) > 0 && strings.HasPrefix(string(h[0]), "with local volume")
}

// WithHostPath makes a history of local data. Its estate has the pool data with two nodes, and one pod that writes to
// its node's disk whenever it runs. These are the steps of such histories:
//
//	with host path node=2  first: a Deployment has a hostPath on the second node; with bare=1, a pod alone has it
//	with local volume      first: the estate is public, the pool is Elastic Metal, and the pod has a local volume
//	lose host              with a hostPath: that of the data's node fails, and no reboot helps until repair hosts
//	lose server            with a local volume: the server is cancelled in the console
//	lose disk              with a local volume: the server gets an empty data disk, and boots
//	allow deletion         the file gets maintenance.repair.deleteLocalData, and its up runs
//	remove node            the file loses the second node, and its up runs; likewise remove pool and remove volumes
//	revert                 the file gets them back, and its up runs
//	reinstall, replace     up --reinstall and node replace for the data's node; replace other, for the other node
//	status, maintain, up   these commands; likewise destroy, which ends the history unless it is refused
//	wait 1h
//	recover                the advice of status, which accepts a loss, until the estate is healthy and the pod runs
//
// A command takes local=1 for --delete-data local, and kill-before or kill-after.
func WithHostPath(seed uint64) History {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 4))}
	g.add(fmt.Sprint("with host path", g.pick("", " bare=1"), " node=", 1+g.IntN(2)))
	for range 1 + g.IntN(3) {
		if g.chance(10) {
			g.add("allow deletion")
		}
		if g.chance(75) {
			g.add("lose host")
			for range 1 + g.IntN(5) {
				g.add(g.killed(30, "maintain", callsOf["release"]), "wait 1h")
			}
		}
		if g.chance(25) {
			g.add("repair hosts", g.pick("up", "maintain", "status"))
		}
		for range 1 + g.IntN(2) {
			g.add(g.threat(30, "remove node", "remove pool", "destroy", "replace", "replace other", "up", "maintain"))
		}
		g.add("repair hosts", "revert", "status")
	}
	return g.history
}

// WithLocalVolume makes a history of a local volume on Elastic Metal, with the steps that [WithHostPath] lists.
func WithLocalVolume(seed uint64) History {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 5))}
	g.add(fmt.Sprint("with local volume node=", 1+g.IntN(2)))
	threats := []string{"remove node", "remove pool", "remove volumes", "reinstall", "replace", "replace other"}
	for range 2 {
		if g.chance(60) {
			g.add(g.pick("lose server", "lose disk"), "status", g.threat(15, "up", "up", "maintain", "reinstall"))
		}
		g.add(g.threat(15, threats...), "status", "revert", "recover")
	}
	g.add("destroy")
	return g.history
}

// threat picks a command. Most lack the consent to delete local data.
func (g *generator) threat(killPercent int, commands ...string) string {
	command := g.pick(commands...)
	if (strings.HasPrefix(command, "remove") || command == "destroy" || command == "reinstall") && g.chance(25) {
		command += " local=1"
	}
	return g.killed(killPercent, command, callsOf["up"])
}

func (g *generator) killed(percent int, step string, calls []call) string {
	return strings.Replace(g.disturbedAt(percent, step, calls), "refuse=", "kill-after=", 1)
}
