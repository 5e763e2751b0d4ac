package rehearsal

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/sim/api"
)

// BadNight is the name of the disaster that maintain meets alone.
const BadNight = "a-bad-night"

var badNight = Disaster{Name: BadNight, Story: "a worker dies, snapshots stop and etcd fills up, while only maintain looks after the estate",
	Refuse: func(e *estate.Estate) error {
		if victim(e) == "" {
			return outcome.Refuse(e.Name+" cannot rehearse "+BadNight, "it has no worker", "add a pool, or choose another fault")
		}
		return nil
	},
	ActsFor: func(e *estate.Estate) []Act { return (&night{file: e, worker: victim(e)}).acts() }}

// victim is the worker for which maintain can do most; empty if there is none.
func victim(e *estate.Estate) (name string) {
	for _, n := range slices.Backward(e.Nodes()) {
		if n.Role == estate.RoleWorker && (name == "" || n.Metal == nil && !n.Frozen) {
			name = n.Name
		}
	}
	return name
}

// night is one rehearsal of it. What the file does not allow, a person does in the morning.
type night struct {
	file   *estate.Estate
	worker string
	calls  int // of the region before the worker died
}

var maintain = []string{"maintain", "$ENV"}

func (n *night) acts() []Act {
	may, snapshots := n.file.Maintenance, n.file.Backup != nil
	var all []Act
	add := func(when bool, a Act) {
		if when {
			all = append(all, a)
		}
	}
	trouble, told := "a worker dies, and maintain sees it; the file has no backup that could stop", []string{"node-down"}
	morning := "in the morning, "
	if snapshots {
		morning += "snapshots come again, and "
		trouble = "a worker dies, snapshots stop, and maintain sees both"
		told = append(told, "backup-late")
	}
	full := etcdFull.Acts[0]
	full.Before = n.prepare
	add(true, full)
	add(snapshots, Act{Title: "there is a snapshot of etcd", Args: []string{"etcd", "snapshot", "$ENV"}})
	add(true, Act{Title: "in the evening, maintain finds nothing wrong", Args: maintain})
	add(true, Act{Title: trouble, Before: n.strike, Args: maintain, Want: outcome.Failed, Shows: "that is alerted", Then: alerted(told...)})
	add(may.Repair != nil, Act{Title: "rebootAfter passes", Before: n.hurry, Args: maintain, Troubled: true,
		Shows: "maintain reboots the worker, or alerts why not", Then: n.did("rebooted", `^POST .*/servers/[^/]+/(action|reboot)$`)})
	add(n.replaces(), Act{Title: "the reboot does not help, and replaceAfter passes", Args: maintain, Troubled: true,
		Shows: "maintain replaces the worker, or alerts why not", Then: n.did("replaced", `^POST /instance/.*/servers$`)})
	add(true, Act{Title: "the worker is back, and etcd fills up", Before: n.mend, Args: maintain, Troubled: true, Shows: "that is alerted", Then: alerted("etcd-full"),
		Faults: "events: [{node: $1, event: etcd-full, params: {deleted: true}}]"})
	add(!may.Defragment, Act{Title: "a person defragments etcd, because the file does not allow that", Args: []string{"etcd", "defrag", "$ENV", "--yes"}})
	add(true, Act{Title: morning + "maintain finds nothing wrong", Before: n.resume,
		Args: maintain, Shows: "each alert began once and ended once", Then: func(_ context.Context, p *Play) (string, error) {
			alerts, _ := p.Inbox.Heard()
			problems, err := paired(alerts)
			return fmt.Sprintf("%d alerts", problems), errors.Join(err, setReceivers(p, nil)) // the inbox ends with the rehearsal
		}})
	return all
}

func (n *night) replaces() bool {
	repair := n.file.Maintenance.Repair
	return repair != nil && repair.Replace() > 0
}

// prepare gives the copy of the file the rehearsal's receivers, and times that do not pass by themselves.
func (n *night) prepare(_ context.Context, p *Play) (err error) {
	if p.Inbox, err = openInbox(); err != nil {
		return err
	}
	receivers := map[string]string{"webhook": p.Inbox.url + "/alerts", "heartbeat": p.Inbox.url + "/heartbeat"}
	if p.Alertmanager != "" {
		receivers["alertmanager"] = p.Alertmanager
	}
	return errors.Join(setReceivers(p, receivers), n.times(p, "1h", "2h"))
}

// hurry lets the times of a repair pass.
func (n *night) hurry(_ context.Context, p *Play) error { return n.times(p, "1s", "2s") }

func (n *night) times(p *Play, reboot, replace string) error {
	return editMaintenance(p, func(section *yaml.Node) {
		if n.file.Maintenance.Repair != nil {
			value(value(section, "repair", yaml.MappingNode), "rebootAfter", yaml.ScalarNode).SetString(reboot)
		}
		if n.replaces() {
			value(value(section, "repair", yaml.MappingNode), "replaceAfter", yaml.ScalarNode).SetString(replace)
		}
	})
}

// setReceivers replaces all of them.
func setReceivers(p *Play, fields map[string]string) error {
	return editMaintenance(p, func(section *yaml.Node) {
		part := value(section, "alerts", yaml.MappingNode)
		*part = yaml.Node{Kind: yaml.MappingNode}
		for name, text := range fields {
			value(part, name, yaml.ScalarNode).SetString(text)
		}
	})
}

func editMaintenance(p *Play, edit func(section *yaml.Node)) error {
	path := filepath.Join(p.Stage.Env, estate.FileName)
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var file yaml.Node
	if err := yaml.Unmarshal(text, &file); err != nil {
		return err
	}
	edit(value(file.Content[0], "maintenance", yaml.MappingNode))
	if text, err = yaml.Marshal(&file); err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o600)
}

// strike ends the worker and the snapshots. The worker needs the strongest repair that the file allows.
func (n *night) strike(ctx context.Context, p *Play) error {
	var log []api.Request
	if err := errors.Join(p.Page(ctx, "/sim/requests", &log), n.suspend(ctx, p)); err != nil {
		return err
	}
	n.calls = len(log)
	death := "power-loss"
	if n.replaces() {
		death = "hardware-fails"
	}
	script := fmt.Sprintf("events:\n- {node: %q, event: %s}\n", n.worker, death)
	if b := n.file.Backup; b != nil {
		script += fmt.Sprintf("- {node: %q, event: objects-age, params: {prefix: etcd/, for: %s}}\n", n.file.BucketName(), 3*b.Etcd.Period())
	}
	if err := p.Break(ctx, script); err != nil {
		return err
	}
	return p.awaitCondition(ctx, "/api/v1/nodes/"+n.worker, condition{"Ready", "Unknown"})
}

// mend starts the worker if maintain has left it dead.
func (n *night) mend(ctx context.Context, p *Play) error {
	if err := p.Break(ctx, fmt.Sprintf("events: [{node: %q, event: hardware-fails, params: {off: true}}]", n.worker)); err != nil {
		return err
	}
	return p.awaitCondition(ctx, "/api/v1/nodes/"+n.worker, condition{"Ready", "True"})
}

const (
	batch    = "/apis/batch/v1/namespaces/kube-system"
	schedule = batch + "/cronjobs/etcd-backup"
)

// suspend stops the schedule of snapshots.
func (n *night) suspend(ctx context.Context, p *Play) error {
	if n.file.Backup == nil {
		return nil
	}
	return p.callKubernetes(ctx, http.MethodPatch, schedule, `{"spec": {"suspend": true}}`)
}

// resume starts the schedule again, and runs its next job now.
func (n *night) resume(ctx context.Context, p *Play) error {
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
		if err := callAs(ctx, kubeconfig, proxy, http.MethodPatch, schedule, `{"spec": {"suspend": false}}`, &answer); err != nil {
			return err
		}
		if err := json.Unmarshal(answer.Bytes(), &cron); err != nil {
			return err
		}
		job := fmt.Sprintf(`{"metadata": {"name": "morning"}, "spec": %s}`, cron.Spec.JobTemplate.Spec)
		return callAs(ctx, kubeconfig, proxy, http.MethodPost, batch+"/jobs", job, io.Discard)
	})
	if err != nil {
		return err
	}
	return p.awaitCondition(ctx, batch+"/jobs/morning", condition{"Complete", "True"})
}

// forCondition is how long Kubernetes may take, for example to notice that a node is gone.
const forCondition = 10 * time.Minute

type condition struct{ Type, Status string }

// awaitCondition waits until an object of Kubernetes has it.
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
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(time.Second):
			}
		}
		return errors.Join(fmt.Errorf("the condition %s of %s is not %s after %s", want.Type, path, want.Status, forCondition), err)
	})
}

// did looks in the region's log for the call of a repair. Without it, an alert has to say why.
func (n *night) did(what, call string) func(context.Context, *Play) (string, error) {
	return func(ctx context.Context, p *Play) (string, error) {
		var log []api.Request
		if err := p.Page(ctx, "/sim/requests", &log); err != nil {
			return "", err
		}
		is := regexp.MustCompile(call)
		if slices.ContainsFunc(log[n.calls:], func(r api.Request) bool { return is.MatchString(r.Method + " " + r.Path) }) {
			return n.worker + " was " + what, nil
		}
		if refusal, sent := p.Inbox.began("repair-", n.worker); sent {
			return refusal.Summary + "; the rehearsal starts it again", nil
		}
		return "", errors.New(n.worker + " was not " + what + ", and no alert says why")
	}
}

func alerted(names ...string) func(context.Context, *Play) (string, error) {
	return func(_ context.Context, p *Play) (seen string, err error) {
		for _, name := range names {
			if _, sent := p.Inbox.began(name, ""); !sent {
				err = errors.Join(err, errors.New("no alert "+name+" has arrived"))
			}
		}
		return strings.Join(names, ", "), err
	}
}
