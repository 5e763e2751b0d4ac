package rehearsal

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/poll"
)

// LoseWorker is the name of the disaster in which maintain frees the volume of a dead worker.
const LoseWorker = "lose-worker"

var loseWorker = Disaster{Name: LoseWorker,
	Story:   "the host of a worker fails, and maintain lets its application move with its volume",
	Refuse:  checkLoseWorker,
	ActsFor: func(e *estate.Estate) []Act { return (&workerLoss{file: e}).acts() }}

func checkLoseWorker(e *estate.Estate) error {
	what := e.Name + " cannot rehearse " + LoseWorker
	repair := e.Maintenance.Repair

	switch {
	case !e.Addons.Storage.On():
		return outcome.Refuse(what, "its file has no storage driver, so no pod has a volume",
			"write addons.storage.enabled: true")
	case len(workersWithSpare(e)) == 0:
		return outcome.Refuse(what,
			"a volume stays in its zone, and no zone has two workers that are Instances, have no taints and are not frozen",
			"write count: 2 in such a pool with one zone, or choose another fault")
	case repair == nil || repair.Release() == 0:
		return outcome.Refuse(what, "its file does not allow maintain to power a dead worker off",
			"write maintenance.repair: {rebootAfter: 5m, releaseAfter: 10m}")
	}
	return nil
}

// workersWithSpare names the workers that can mount a volume, and whose zone has a second one.
func workersWithSpare(e *estate.Estate) (names []string) {
	suitable := slices.DeleteFunc(e.Nodes(), func(n estate.Node) bool {
		return n.IsControlPlane() || n.Metal != nil || n.Frozen || n.KeepsPodsAway()
	})

	for _, n := range suitable {
		isSpare := func(other estate.Node) bool { return other.Name != n.Name && other.Zone == n.Zone }
		if slices.ContainsFunc(suitable, isSpare) {
			names = append(names, n.Name)
		}
	}
	return names
}

// workerLoss is one rehearsal of the disaster lose-worker.
type workerLoss struct {
	file   *estate.Estate
	copied []byte // the rehearsal's copy of the file, before its times were shortened
	worker string // whose host fails
}

// movingVolume is the StatefulSet that has to move.
const movingVolume volumeRecords = "moving"

func (l *workerLoss) acts() []Act {
	shortened := "repair times"
	failure := Act{Title: "the host of a worker with a volume fails, and rounds of maintain run", Args: maintain}
	if l.file.Maintenance.InCluster {
		shortened = "repair times and pod period"
		failure = Act{Title: "the host of a worker with a volume fails, and only the maintenance pod acts", Args: status}
	}

	failure.Before = l.failHost
	failure.Want = outcome.Failed
	failure.Shows = "the application runs on another worker, with its last write"
	failure.Then = l.checkMove

	return []Act{
		{Title: "up creates the estate from a copy with shorter " + shortened, Before: l.shortenTimes, Args: up},
		failure,
		{Title: "the host is repaired, and up starts the worker", Before: l.repairHost, Args: up,
			Shows: "the alert ends", Then: l.checkReturn},
		{Title: "the rehearsal's copy gets the times of your file back", Before: l.resetTimes, Args: up},
		well}
}

// shortenTimes edits the copy of the file. It also adds the rehearsal's receivers, and forbids a replacement, which
// would follow the release at once.
func (l *workerLoss) shortenTimes(_ context.Context, p *Play) (err error) {
	if l.copied, err = os.ReadFile(filepath.Join(p.Stage.Env, estate.FileName)); err != nil {
		return err
	}
	if p.Inbox, err = openInbox(); err != nil {
		return err
	}
	if err := setReceivers(p, p.Inbox.receivers()); err != nil {
		return err
	}

	return editMaintenance(p, func(section *yaml.Node) {
		repair := value(section, "repair", yaml.MappingNode)
		*repair = yaml.Node{Kind: yaml.MappingNode}
		value(repair, "rebootAfter", yaml.ScalarNode).SetString("1s")
		value(repair, "releaseAfter", yaml.ScalarNode).SetString("2s")

		if l.file.Maintenance.InCluster {
			value(value(section, "pod", yaml.MappingNode), "every", yaml.ScalarNode).SetString("5s")
		}
	})
}

// resetTimes undoes shortenTimes, because the inbox ends with the rehearsal, and --keep leaves the estate running.
func (l *workerLoss) resetTimes(_ context.Context, p *Play) error {
	return os.WriteFile(filepath.Join(p.Stage.Env, estate.FileName), l.copied, 0o600)
}

// failHost starts the application, writes to its volume, and lets the host of its worker fail.
func (l *workerLoss) failHost(ctx context.Context, p *Play) error {
	err := p.throughDoor(ctx, func(kubeconfig, proxy string) error {
		return l.deploy(ctx, openDoor{p, kubeconfig, proxy})
	})
	if err != nil {
		return err
	}

	if err := p.Break(ctx, fmt.Sprintf("events: [{node: %q, event: hardware-fails}]", l.worker)); err != nil {
		return err
	}
	return p.awaitCondition(ctx, kube.Nodes.Named(l.worker), condition{"Ready", "Unknown"})
}

// deploy creates the application with its records, and notes its worker.
func (l *workerLoss) deploy(ctx context.Context, d openDoor) error {
	workers, err := json.Marshal(workersWithSpare(l.file))
	if err != nil {
		return err
	}
	if err := createRecordsNamespace(ctx, d); err != nil {
		return err
	}

	onWorkers := fmt.Sprintf(`{"key": "kubernetes.io/hostname", "operator": "In", "values": %s}`, workers)
	if err := movingVolume.createOn(ctx, d, onWorkers); err != nil {
		return err
	}
	if err := movingVolume.write(ctx, d, numbered(savedRecords)); err != nil {
		return err
	}

	l.worker, err = movingVolume.readyOn(ctx, d)
	if err == nil && l.worker == "" {
		return errors.New("the pod of the application has stopped before its host failed; add --keep to look at it")
	}
	return err
}

// checkMove waits for the alert of the release, and reads the volume when its pod runs on another worker.
func (l *workerLoss) checkMove(ctx context.Context, p *Play) (seen string, err error) {
	if err := l.awaitAlert(ctx, p, firing); err != nil {
		return "", err
	}

	err = p.throughDoor(ctx, func(kubeconfig, proxy string) error {
		d := openDoor{p, kubeconfig, proxy}
		var next string
		err := await(ctx, "the pod has not moved away from "+l.worker, func() (moved bool, err error) {
			next, err = movingVolume.readyOn(ctx, d)
			return next != "" && next != l.worker, err
		})
		if err != nil {
			return err
		}

		have, err := movingVolume.read(ctx, d)
		if err != nil {
			return err
		}
		if !slices.Equal(have, numbered(savedRecords)) {
			return fmt.Errorf("its volume has %q in place of the records 1 to %d", have, savedRecords)
		}

		seen = fmt.Sprintf("it moved from %s to %s, and the alert %s arrived", l.worker, next, problem.RepairReleased)
		return nil
	})
	return seen, err
}

func (l *workerLoss) repairHost(ctx context.Context, p *Play) error {
	return p.Break(ctx, fmt.Sprintf("events: [{node: %q, event: hardware-fails, params: {off: true}}]", l.worker))
}

func (l *workerLoss) checkReturn(ctx context.Context, p *Play) (seen string, _ error) {
	return l.worker + " works again", l.awaitAlert(ctx, p, resolved)
}

// awaitAlert waits until the alert of the release has arrived with a status. Without the maintenance pod, it runs
// rounds of maintain meanwhile. Its error repeats what maintain has said about the worker.
func (l *workerLoss) awaitAlert(ctx context.Context, p *Play, status string) error {
	wanted := func(a Alert) bool {
		return a.Name == problem.RepairReleased.String() && a.Subject == l.worker && a.Status == status
	}

	var alerts []Alert
	err := await(ctx, fmt.Sprintf("the alert %s is not %s", problem.RepairReleased, status), func() (_ bool, err error) {
		if !l.file.Maintenance.InCluster {
			_, _, err = p.Run(ctx, func(Event) {}, "maintain", p.Stage.Env)
		}
		alerts, _ = p.Inbox.Heard()
		return slices.ContainsFunc(alerts, wanted), err
	})
	if err == nil {
		return nil
	}

	for _, a := range alerts {
		if a.Status == firing && strings.HasPrefix(a.Name, "repair-") {
			err = errors.Join(err, errors.New(a.Summary))
		}
	}
	return err
}

// await asks every second whether something has happened. missing says what is wrong if it never does.
func await(ctx context.Context, missing string, happened func() (bool, error)) (err error) {
	for begun := time.Now(); time.Since(begun) < forCondition; {
		var done bool
		if done, err = happened(); done && err == nil {
			return nil
		}

		if err := poll.Sleep(ctx, time.Second); err != nil {
			return err
		}
	}
	return errors.Join(fmt.Errorf("%s after %s", missing, forCondition), err)
}
