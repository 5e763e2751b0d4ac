package rehearsal

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/poll"
	"bastide/internal/sim/api"
)

// BadNight is the name of the disaster in which only maintain looks after the estate.
const BadNight = "a-bad-night"

var badNight = Disaster{Name: BadNight,
	Story: "a worker dies, snapshots stop and etcd fills up, while only maintain looks after the estate",
	Refuse: func(e *estate.Estate) error {
		if workerToKill(e) == "" {
			return outcome.Refuse(e.Name+" cannot rehearse "+BadNight, "it has no worker", "add a pool, or choose another fault")
		}
		return nil
	},
	ActsFor: func(e *estate.Estate) []Act { return (&night{file: e, worker: workerToKill(e)}).acts() }}

// workerToKill prefers a worker that maintain may replace: an Instance that is not frozen. It is empty if the estate
// has no worker.
func workerToKill(e *estate.Estate) (name string) {
	for _, n := range slices.Backward(e.Nodes()) {
		if n.Role == estate.RoleWorker && (name == "" || (n.Metal == nil && !n.Frozen)) {
			name = n.Name
		}
	}
	return name
}

// night is one rehearsal of the disaster a-bad-night. A person does by hand what the file does not allow maintain to
// do.
type night struct {
	file   *estate.Estate
	worker string
	calls  int // the length of the region's log before the worker died
}

var maintain = []string{"maintain", "$ENV"}

// acts depend on what the file allows maintain to do.
func (n *night) acts() []Act {
	first := etcdFull.Acts[0] // it creates the estate with an etcd that is quick to fill
	first.Before = n.prepare
	acts := []Act{first}

	trouble := "a worker dies, and maintain sees it; the file has no backup that could stop"
	alerts := []string{"node-down"}
	morning := "in the morning, maintain finds nothing wrong"
	if n.file.Backup != nil {
		acts = append(acts, Act{Title: "there is a snapshot of etcd", Args: []string{"etcd", "snapshot", "$ENV"}})
		trouble = "a worker dies, snapshots stop, and maintain sees both"
		alerts = append(alerts, "backup-late")
		morning = "in the morning, snapshots come again, and maintain finds nothing wrong"
	}
	acts = append(acts,
		Act{Title: "in the evening, maintain finds nothing wrong", Args: maintain},
		Act{Title: trouble, Before: n.killWorker, Args: maintain, Want: outcome.Failed,
			Shows: "that is alerted", Then: alertCheck(alerts...)})
	if n.file.Maintenance.Repair != nil {
		acts = append(acts, Act{Title: "rebootAfter passes", Before: n.shortenRepairTimes, Args: maintain, MayFail: true,
			Shows: "maintain reboots the worker, or alerts why not",
			Then:  n.repairCheck("rebooted", `^POST .*/servers/[^/]+/(action|reboot)$`)})
	}
	if n.mayReplace() {
		acts = append(acts, Act{Title: "the reboot does not help, and replaceAfter passes", Args: maintain, MayFail: true,
			Shows: "maintain replaces the worker, or alerts why not",
			Then:  n.repairCheck("replaced", `^POST /instance/.*/servers$`)})
	}
	acts = append(acts, Act{Title: "the worker is back, and etcd fills up", Before: n.reviveWorker,
		Faults: "events: [{node: $1, event: etcd-full, params: {deleted: true}}]",
		Args:   maintain, MayFail: true, Shows: "that is alerted", Then: alertCheck("etcd-full")})
	if !n.file.Maintenance.Defragment {
		acts = append(acts, Act{Title: "a person defragments etcd, because the file does not allow that",
			Args: []string{"etcd", "defrag", "$ENV", "--yes"}})
	}
	return append(acts, Act{Title: morning, Before: n.resumeSnapshots, Args: maintain,
		Shows: "each alert began once and ended once", Then: endAlerts})
}

// endAlerts checks that each alert has ended. It also takes the receivers out of the copy of the file, because the
// inbox ends with the rehearsal.
func endAlerts(_ context.Context, p *Play) (seen string, _ error) {
	alerts, _ := p.Inbox.Heard()
	problems, err := checkPairs(alerts)
	return fmt.Sprintf("%d alerts", problems), errors.Join(err, setReceivers(p, nil))
}

// mayReplace says whether the file allows maintain to replace a dead worker.
func (n *night) mayReplace() bool {
	repair := n.file.Maintenance.Repair
	return repair != nil && repair.Replace() > 0
}

// prepare writes the rehearsal's receivers into the copy of the file, and repair times that are too long to pass during
// the rehearsal.
func (n *night) prepare(ctx context.Context, p *Play) (err error) {
	if p.Inbox, err = openInbox(); err != nil {
		return err
	}
	receivers := p.Inbox.receivers()
	if p.Alertmanager != "" {
		receivers["alertmanager"] = p.Alertmanager
	}
	return errors.Join(withoutPod(ctx, p), setReceivers(p, receivers), n.setRepairTimes(p, "1h", "2h"))
}

// withoutPod switches maintenance.inCluster off, for a disaster that the pod would mend before its acts have seen it.
func withoutPod(_ context.Context, p *Play) error {
	return p.Stage.edit(func(root *yaml.Node) {
		maintenance := value(root, "maintenance", yaml.MappingNode)
		*value(maintenance, "inCluster", yaml.ScalarNode) = yaml.Node{Kind: yaml.ScalarNode, Value: "false"}
	})
}

// shortenRepairTimes makes rebootAfter and replaceAfter so short that they have passed at the next round.
func (n *night) shortenRepairTimes(_ context.Context, p *Play) error {
	return n.setRepairTimes(p, "1s", "2s")
}

// setRepairTimes sets rebootAfter and replaceAfter, as far as the file allows these repairs. It removes releaseAfter,
// which lose-worker rehearses: that would have to lie between the two, and it delays the reboot of Elastic Metal.
func (n *night) setRepairTimes(p *Play, reboot, replace string) error {
	return editMaintenance(p, func(section *yaml.Node) {
		removeField(section, "repair", "releaseAfter")
		if n.file.Maintenance.Repair != nil {
			value(value(section, "repair", yaml.MappingNode), "rebootAfter", yaml.ScalarNode).SetString(reboot)
		}
		if n.mayReplace() {
			value(value(section, "repair", yaml.MappingNode), "replaceAfter", yaml.ScalarNode).SetString(replace)
		}
	})
}

// setReceivers replaces all fields of maintenance.alerts in the copy of the file.
func setReceivers(p *Play, fields map[string]string) error {
	return editMaintenance(p, func(section *yaml.Node) {
		part := value(section, "alerts", yaml.MappingNode)
		*part = yaml.Node{Kind: yaml.MappingNode}
		for name, text := range fields {
			value(part, name, yaml.ScalarNode).SetString(text)
		}
	})
}

// editMaintenance changes the section maintenance in the copy of the file.
func editMaintenance(p *Play, edit func(section *yaml.Node)) error {
	return p.Stage.edit(func(root *yaml.Node) { edit(value(root, "maintenance", yaml.MappingNode)) })
}

// killWorker stops the worker and the snapshots of etcd. It breaks the worker so badly that only the strongest repair
// that the file allows helps.
func (n *night) killWorker(ctx context.Context, p *Play) error {
	var log []api.Request
	if err := errors.Join(p.Page(ctx, "/sim/requests", &log), n.suspendSnapshots(ctx, p)); err != nil {
		return err
	}
	n.calls = len(log)
	event := "power-loss"
	if n.mayReplace() {
		event = "hardware-fails"
	}
	script := fmt.Sprintf("events:\n- {node: %q, event: %s}\n", n.worker, event)
	if b := n.file.Backup; b != nil {
		script += fmt.Sprintf("- {node: %q, event: objects-age, params: {prefix: etcd/, for: %s}}\n", n.file.BucketName(),
			3*b.Etcd.Period())
	}
	if err := p.Break(ctx, script); err != nil {
		return err
	}
	return p.awaitCondition(ctx, kube.Nodes.Named(n.worker), condition{"Ready", "Unknown"})
}

// reviveWorker starts the worker if maintain has left it dead.
func (n *night) reviveWorker(ctx context.Context, p *Play) error {
	err := p.Break(ctx, fmt.Sprintf("events: [{node: %q, event: hardware-fails, params: {off: true}}]", n.worker))
	if err != nil {
		return err
	}
	return p.awaitCondition(ctx, kube.Nodes.Named(n.worker), condition{"Ready", "True"})
}

var schedulePath = kube.CronJobs.In("kube-system").Named("etcd-backup")

// suspendSnapshots stops the schedule of snapshots.
func (n *night) suspendSnapshots(ctx context.Context, p *Play) error {
	if n.file.Backup == nil {
		return nil
	}
	return p.callKubernetes(ctx, http.MethodPatch, schedulePath, `{"spec": {"suspend": true}}`)
}

// resumeSnapshots starts the schedule again, and runs its next job now.
func (n *night) resumeSnapshots(ctx context.Context, p *Play) error {
	if n.file.Backup == nil {
		return nil
	}
	var cron struct {
		Spec struct {
			JobTemplate struct{ Spec json.RawMessage }
		}
	}
	err := p.throughDoor(ctx, func(kubeconfig, proxy string) error {
		var answer bytes.Buffer
		if err := callAs(ctx, kubeconfig, proxy, http.MethodPatch, schedulePath, `{"spec": {"suspend": false}}`,
			&answer); err != nil {
			return err
		}
		if err := json.Unmarshal(answer.Bytes(), &cron); err != nil {
			return err
		}
		job := fmt.Sprintf(`{"metadata": {"name": "morning"}, "spec": %s}`, cron.Spec.JobTemplate.Spec)
		return callAs(ctx, kubeconfig, proxy, http.MethodPost, kube.Jobs.In("kube-system").Path(), job, io.Discard)
	})
	if err != nil {
		return err
	}
	return p.awaitCondition(ctx, kube.Jobs.In("kube-system").Named("morning"), condition{"Complete", "True"})
}

// forCondition is how long Kubernetes may take, for example to notice that a node is gone.
const forCondition = 10 * time.Minute

type condition struct{ Type, Status string }

// awaitCondition waits until the object of Kubernetes at a path has a condition in its status.
func (p *Play) awaitCondition(ctx context.Context, path string, want condition) error {
	return p.throughDoor(ctx, func(kubeconfig, proxy string) (err error) {
		for end := time.Now().Add(forCondition); time.Now().Before(end); {
			var answer bytes.Buffer
			var object struct {
				Status struct{ Conditions []condition }
			}
			if err = callAs(ctx, kubeconfig, proxy, http.MethodGet, path, "", &answer); err == nil {
				err = json.Unmarshal(answer.Bytes(), &object)
			}
			if slices.Contains(object.Status.Conditions, want) {
				return nil
			}
			if err := poll.Sleep(ctx, time.Second); err != nil {
				return err
			}
		}
		return errors.Join(fmt.Errorf("the condition %s of %s is not %s after %s", want.Type, path, want.Status,
			forCondition), err)
	})
}

// repairCheck returns a check that the region's log has the call of a repair. Without that call, an alert has to say
// why maintain did not repair the worker.
func (n *night) repairCheck(what, call string) func(context.Context, *Play) (string, error) {
	return func(ctx context.Context, p *Play) (string, error) {
		var log []api.Request
		if err := p.Page(ctx, "/sim/requests", &log); err != nil {
			return "", err
		}
		pattern := regexp.MustCompile(call)
		isRepair := func(r api.Request) bool { return pattern.MatchString(r.Method + " " + r.Path) }
		if slices.ContainsFunc(log[n.calls:], isRepair) {
			return n.worker + " was " + what, nil
		}
		if refusal, sent := p.Inbox.firstFiring("repair-", n.worker); sent {
			return refusal.Summary + "; the rehearsal starts it again", nil
		}
		return "", errors.New(n.worker + " was not " + what + ", and no alert says why")
	}
}

// alertCheck returns a check that alerts with these names have fired.
func alertCheck(names ...string) func(context.Context, *Play) (string, error) {
	return func(_ context.Context, p *Play) (seen string, err error) {
		for _, name := range names {
			if _, sent := p.Inbox.firstFiring(name, ""); !sent {
				err = errors.Join(err, errors.New("no alert "+name+" has arrived"))
			}
		}
		return strings.Join(names, ", "), err
	}
}
