// Package script has histories as text, and generates and shrinks them.
//
// A line is one step. Any order can be played: a step that is impossible at its moment, such as an undo without a
// restore, does nothing. Lines that begin with # are comments.
//
//	without database         at the top: the file has none
//	with pod                 at the top: the file has maintenance.inCluster, and the applications as an add-on
//	with spare worker        at the top: the file has two workers and maintenance.repair.releaseAfter
//	write                    the applications write a new value into each store that they use
//	poison                   the database gets a table with which its dumps do not load, until the next write
//	lose volume a            the volume is deleted at Scaleway; likewise b
//	lose claim a             the claim is deleted, and its StatefulSet creates an empty one
//	lose application b       with the pod: the StatefulSet is deleted with its claim, and only the file wants them
//	lose database
//	lose worker              its host fails, and its server still counts as running
//	lose host                with a spare worker: likewise for the worker of volume a, and no reboot helps
//	repair hosts             their servers can boot again, and do so if they count as running
//	lose namespace           that of both claims
//	retain a                 its volume gets the reclaim policy Retain; likewise b
//	redeploy                 it is created again, with empty claims
//	stop a, start a          its StatefulSet is scaled to 0 or to 1; likewise b
//	colleague clone          of the database, with its tags; with to=1 also with its name
//	colleague upgrade        a major one, which moves the endpoints; likewise upgrade without endpoints
//	colleague retag database all its tags are replaced; likewise rename database and delete database
//	colleague retag copy     of the oldest other instance, or as to=1 says; likewise delete copy
//	colleague protect server that of the worker, or with to=1 of the control plane node; likewise rename server or disk
//	colleague copy disk      with its name and tags; copy server also puts a stopped server with the tags around it
//	dismiss copies           the commands that end a plan's notices about copies
//	hand over to=1           after a deletion, up, its command that chooses the second copy, and up again
//	wait 24h
//	status, maintain, up     these commands, and the others of [surface.Commands]
//	round                    one of the pod, with the volume that the cluster gives it now
//	edit points to=1         a new checkout with that version of one of [surface.Edits], and its up
//	round old                one of a pod with the settings from before an edit
//	restore cluster point=1  also etcd, database, namespace, claim a, claim b and claims
//	restore deleted a        the command that status prints for the newest deleted volume of that claim; likewise b
//	destroy point=1 to=2     destroy with that one of [surface.DeletedData], and then the restore of that point
//	destroy keys=1           in between, the printed deletions of API keys, and the script of iam that a refusal advises
//	destroy file=1           the printed restore of the last snapshot's file instead, if destroy prints one
//	iam                      the script that creates all missing API keys of the cluster
//	again                    the command line of the last restore
//	resume                   the command that an error or status has printed to continue it, even if it has ended
//	undo                     the deletions that the last restore has printed, and then its undo
//	rescue                   etcd loses its data, and restore runs without flags
//	follow to=1              the second playable command that the last step has printed, and so on in a circle
//	follow restore to=1      likewise among its restores; follow accept, among the commands that accept a loss
//	follow replace           the replacement of a worker that the last step has printed
//	recover                  the advice of status, until the estate is healthy
//
// point=0 is the newest listed point, point=1 the one before, and so on in a circle. copy=0 is the same for the
// replica. Without both, bastide chooses. A command also takes kill-before=CALL, kill-after=CALL or refuse=CALL, with a
// name of [Calls]. The fault begins at the first such call, or as nth=2 says. Talos refuses none.
// interrupt=CALL is Ctrl-C after the call, so the command can still print how to continue.
//
// A history of local data has steps of its own, which [WithHostPath] lists.
//
// typo=1 breaks the manifests of the checkout during a restore or a rescue.
//
// checkout=1 runs a command in the checkout that was made or applied before the current one, and so on in a circle. If
// its up or upgrade is not refused, that checkout becomes the current one.
package script

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"bastide/test/dataloss/surface"
)

// Calls are kinds of calls that change something, as patterns of their paths.
var Calls = map[string]string{
	"any":       "/",
	"record":    "/restore.json",
	"journal":   "/journal/",
	"settings":  "/pod.json",
	"point":     "/points/",
	"etcd":      "/etcd/",
	"replica":   "^/copies",
	"snapshot":  "^/block/.*/snapshots",
	"volume":    "^/block/.*/volumes",
	"mark":      "/persistentvolumes/",
	"server":    "^/instance/.*/servers/",
	"power":     "^/instance/.*/action$",
	"taint":     "^/api/v1/nodes/",
	"gateway":   "^/vpc-gw/.*/gateways/",
	"dump":      "^/rdb/.*/backups$",
	"load":      "^/rdb/.*/restore$",
	"database":  "^/rdb/.*/databases",
	"rights":    "^/rdb/.*/privileges",
	"reset":     "^/talos/.*/Reset",
	"bootstrap": "^/talos/.*/Bootstrap",
}

// Step is one line.
type Step string

// History is a list of steps.
type History []Step

var validStep = regexp.MustCompile(`^(without database|with pod|with spare worker|repair hosts|` +
	`(colleague (clone|upgrade|upgrade without endpoints|(retag|delete) (database|copy)|rename database|` +
	`protect server|(rename|copy) (server|disk))|hand over)( to=\d+)?|dismiss copies|` +
	`write|poison|redeploy|iam|(retain|stop|start) [ab]|` +
	`lose (volume [ab]|claim [ab]|application b|database|namespace|worker|host)|wait \d+h|recover|` +
	`(rescue|resume|follow|follow restore|follow accept|follow replace|` +
	`round|round old|again|undo|destroy|edit ` + anyKey(surface.Edits) + `|` + anyKey(surface.Commands) + `|` +
	`restore (cluster|etcd|database|namespace|claim [ab]|deleted [ab]|claims))( (point|copy|to|checkout|typo|keys|file)=\d+)*` +
	`( (kill-before|kill-after|refuse|interrupt)=` + anyKey(Calls) + `( nth=[1-9]\d*)?)?)$`)

func anyKey[V any](of map[string]V) string {
	return "(" + strings.Join(slices.Collect(maps.Keys(of)), "|") + ")"
}

// Parse refuses a line that is no step.
func Parse(text string) (h History, err error) {
	for i, line := range strings.Split(text, "\n") {
		line = strings.Join(strings.Fields(line), " ")
		valid := validStep
		if h.HasHostPath() || h.HasLocalVolume() {
			valid = validLocalStep
		}
		if valid.MatchString(line) || (len(h) == 0 && localEstate.MatchString(line)) {
			h = append(h, Step(line))
		} else if line != "" && line[0] != '#' {
			return nil, fmt.Errorf("line %d is no step: %q; go doc ./test/dataloss/script lists them", i+1, line)
		}
	}
	return h, nil
}

func (h History) String() (text string) {
	for _, s := range h {
		text += string(s) + "\n"
	}
	return text
}

// Words are those before the options.
func (s Step) Words() []string {
	return slices.DeleteFunc(strings.Fields(string(s)), func(w string) bool { return strings.Contains(w, "=") })
}

// Kind is for counting.
func (s Step) Kind() string {
	words := s.Words()
	if words[0] == "wait" {
		return words[0]
	}
	if words[0] == "colleague" || words[0] == "with" {
		return strings.Join(words, " ")
	}
	return strings.Join(words[:min(2, len(words))], " ")
}

// Option is empty if the step lacks it.
func (s Step) Option(name string) string {
	_, rest, _ := strings.Cut(string(s), " "+name+"=")
	value, _, _ := strings.Cut(rest, " ")
	return value
}

// Number is 0 if the step lacks the option.
func (s Step) Number(name string) int {
	n, _ := strconv.Atoi(s.Option(name))
	return n
}

// HasTypo reports whether the manifests are broken during the step.
func (s Step) HasTypo() bool { return s.Number("typo") > 0 }

// Fault disturbs one command. The zero value is none.
type Fault struct {
	How  string // kill-before, kill-after, refuse or interrupt
	Path string // of Calls
	Nth  int
}

// Kills says when: before or after. It is empty for other faults.
func (f Fault) Kills() string {
	_, when, _ := strings.Cut(f.How, "-")
	return when
}

// Interrupts reports whether the fault is Ctrl-C.
func (f Fault) Interrupts() bool { return f.How == "interrupt" }

var faults = []string{"kill-before", "kill-after", "refuse"}

// Fault is that of the step.
func (s Step) Fault() Fault {
	for _, how := range append([]string{"interrupt"}, faults...) {
		if call := s.Option(how); call != "" {
			return Fault{how, Calls[call], max(1, s.Number("nth"))}
		}
	}
	return Fault{}
}
