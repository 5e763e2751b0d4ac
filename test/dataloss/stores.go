package dataloss

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"bastide/test/dataloss/ledger"
)

// These are as in testdata/estate.
const (
	estateName = "staging"
	database   = "app"
	servers    = "/instance/v1/zones/fr-par-1/servers"
	instances  = "/rdb/v1/regions/fr-par/instances"
)

const (
	namespace = "shop"
	shop      = "/api/v1/namespaces/" + namespace
	workloads = "/apis/apps/v1/namespaces/" + namespace + "/statefulsets"
	configMap = "/api/v1/namespaces/default/configmaps/records"
)

const workload = `{"apiVersion": "apps/v1", "kind": "StatefulSet",
	"metadata": {"name": %[1]q, "namespace": "` + namespace + `"}, "spec": {"replicas": 1,
	"selector": {"matchLabels": {"app": %[1]q}},
	"template": {"metadata": {"labels": {"app": %[1]q}}, "spec": {"terminationGracePeriodSeconds": 1,
		"containers": [{"name": "app", "image": "example.org/app:1",
			"volumeMounts": [{"name": "data", "mountPath": "/d"}]}]}},
	"volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {"storageClassName": "scw-bssd",
		"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}]}}`

// queueManifest is an add-on whose claim goes with its StatefulSet, or with its replica.
var queueManifest = strings.NewReplacer(`"shop"`, `"default"`, "\n", "", "\t", " ",
	`"selector"`, `"persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Delete", "whenScaled": "Delete"}, "selector"`,
).Replace(fmt.Sprintf(workload, ledger.Queue))

var (
	volumes = []ledger.Store{ledger.VolumeA, ledger.VolumeB} // of the namespace shop
	claims  = []ledger.Store{ledger.VolumeA, ledger.VolumeB, ledger.Queue}
)

func namespaceOf(s ledger.Store) string {
	if s == ledger.Queue {
		return "default"
	}
	return namespace
}

func claimURI(s ledger.Store) string {
	return "/api/v1/namespaces/" + namespaceOf(s) + "/persistentvolumeclaims/" + claimOf(s)
}

func claimOf(s ledger.Store) string { return "data-" + string(s) + "-0" }

// stores plays the applications and the accidents. It never asks bastide.
type stores struct {
	World
	inFile  bool // the applications are an add-on, so up creates them
	oneNode bool // they run on the control plane node

	instances       Instances // nil if the world has no colleague
	deletedInstance string    // the ID of the last database that the colleague has deleted
	byHand          []string  // the paths of the colleague's servers, disks and snapshots
}

func expect(status int, answer []byte) error {
	if status/100 != 2 {
		return fmt.Errorf("the answer is %d: %s", status, answer)
	}
	return nil
}

// object has the fields that are read, of Kubernetes and of Scaleway.
type object struct {
	status int
	Data   struct{ Value ledger.Value }
	Spec   struct {
		NodeName, VolumeName, PersistentVolumeReclaimPolicy string

		Replicas *int
		ClaimRef struct{ Name string }
		CSI      struct{ VolumeHandle string }
	}
	Metadata struct {
		Name              string
		DeletionTimestamp string
		Annotations       map[string]string
	}
	Status struct{ Phase string }
	Items  []object

	Servers, Instances []server
}

// server is an Instance, or that of a database.
type server struct {
	ID, State string
	Volumes   map[string]struct{ ID string }
}

func (o object) runsNothing() bool {
	scaledDown := o.Spec.Replicas != nil && *o.Spec.Replicas == 0
	return scaledDown || o.status == http.StatusNotFound
}

func decode(status int, answer []byte) (o object) {
	_ = json.Unmarshal(answer, &o) // an error has none of the fields
	o.status = status
	return o
}

func (s stores) get(ctx context.Context, uri string) object {
	return decode(s.Kubernetes(ctx, http.MethodGet, uri, ""))
}

func until(ctx context.Context, done func() bool) error {
	return wait.PollUntilContextCancel(ctx, 500*time.Millisecond, true,
		func(context.Context) (bool, error) { return done(), nil })
}

func (s stores) create(ctx context.Context) (err error) {
	if !s.inFile {
		err = s.deploy(ctx)
	}
	return errors.Join(err,
		expect(s.Kubernetes(ctx, http.MethodPost, path.Dir(configMap), `{"metadata": {"name": "records"}}`)))
}

func (s stores) deploy(ctx context.Context) error {
	err := expect(s.Kubernetes(ctx, http.MethodPost, path.Dir(shop), `{"metadata": {"name": "`+namespace+`"}}`))
	for _, v := range volumes {
		err = errors.Join(err, expect(s.Kubernetes(ctx, http.MethodPost, workloads, fmt.Sprintf(workload, v))))
		if err == nil {
			err = s.awaitEmpty(ctx, v)
		}
	}
	return err
}

func (s stores) awaitEmpty(ctx context.Context, volume ledger.Store) error {
	return until(ctx, func() bool { return s.readVolume(ctx, volume) == ledger.Empty })
}

// read keeps the points of the last reading. It looks again at a store that has just closed, because a call can fail.
func (s stores) read(ctx context.Context, last ledger.Reading) ledger.Reading {
	now := s.readOnce(ctx, last)
	closes := func(s ledger.Store) bool { return now.Values[s] == ledger.Closed && last.Values[s] != ledger.Closed }
	for try := 0; try < 3 && slices.ContainsFunc(ledger.Stores, closes); try++ {
		time.Sleep(2 * time.Second)
		now = s.readOnce(ctx, last)
	}
	s.readByHand(ctx, &now)
	now.Clock = time.Now()
	now.Holdings = s.holdings(ctx, last)
	return now
}

func (s stores) readOnce(ctx context.Context, last ledger.Reading) ledger.Reading {
	last.Now = s.Now()
	last.Values = ledger.Values{ledger.Etcd: ledger.Closed, ledger.VolumeA: ledger.Closed, ledger.VolumeB: ledger.Closed,
		ledger.Queue: ledger.Closed, ledger.Database: s.ReadDatabase(ctx)}
	last.Volumes = map[ledger.Store]string{}
	last.Serving = false
	last.VolumeNames = map[string]string{}
	if records := s.get(ctx, configMap); records.status == http.StatusOK || records.status == http.StatusNotFound {
		last.Values[ledger.Etcd] = cmp.Or(records.Data.Value, ledger.Empty)
		for _, v := range claims {
			last.Volumes[v], last.Values[v] = s.readClaim(ctx, v)
		}
		for _, v := range s.get(ctx, persistentVolumes).Items {
			last.VolumeNames[path.Base(v.Spec.CSI.VolumeHandle)] = v.Metadata.Name
		}
		last.Stopped = s.stopped(ctx)
		last.Serving = slices.ContainsFunc(s.worker(ctx).Servers, func(w server) bool { return w.State == "running" })
	}
	return last
}

func (s stores) worker(ctx context.Context) object {
	pool := "-web"
	if s.oneNode {
		pool = "-cp"
	}
	return decode(s.Region(ctx, http.MethodGet, servers+"?name="+estateName+pool, ""))
}

// volumeID says instead why a claim has none.
func (s stores) volumeID(ctx context.Context, volume ledger.Store) (string, ledger.Value) {
	o := s.get(ctx, claimURI(volume))
	application := "/apis/apps/v1/namespaces/" + namespaceOf(volume) + "/statefulsets/" + string(volume)
	if s.inFile && volume != ledger.Queue {
		application = shop
	}
	if o.status == http.StatusNotFound && s.get(ctx, application).runsNothing() {
		return "", ledger.Removed
	}
	if o.Spec.VolumeName != "" {
		o = s.get(ctx, "/api/v1/persistentvolumes/"+o.Spec.VolumeName)
	}
	switch {
	case o.Spec.CSI.VolumeHandle != "":
		return path.Base(o.Spec.CSI.VolumeHandle), ""
	case o.status == http.StatusOK || o.status == http.StatusNotFound:
		return "", ledger.Gone
	}
	return "", ledger.Closed
}

func (s stores) readVolume(ctx context.Context, volume ledger.Store) ledger.Value {
	_, value := s.readClaim(ctx, volume)
	return value
}

func (s stores) readClaim(ctx context.Context, volume ledger.Store) (id string, _ ledger.Value) {
	id, none := s.volumeID(ctx, volume)
	if id == "" {
		return id, none
	}
	if status, content := s.Region(ctx, http.MethodGet, "/sim/volumes/"+id+"/content", ""); status/100 == 2 {
		return id, cmp.Or(ledger.Value(content), ledger.Empty)
	}
	return id, ledger.Gone
}

// holdings asks the region for all data. A real dump is compressed, so it counts as what the database had before it.
func (s stores) holdings(ctx context.Context, last ledger.Reading) (all []ledger.Holding) {
	var stored []struct {
		Kind, ID string
		Start    []byte
	}
	_, answer := s.Region(ctx, http.MethodGet, "/sim/data", "")
	_ = json.Unmarshal(answer, &stored) // without an answer, the ledger misses all data

	for _, one := range stored {
		text := strings.TrimRight(strings.TrimPrefix(string(one.Start), "PGDMP"), "\x00")
		h := ledger.Holding{ID: one.ID, IsVolume: one.Kind == "volume", Value: ledger.Value(text)}
		if one.Kind == "dump" && strings.Contains(text, "\x00") {
			h.Value = last.Values[ledger.Database]
			if i := slices.IndexFunc(last.Holdings, func(known ledger.Holding) bool { return known.ID == h.ID }); i >= 0 {
				h = last.Holdings[i]
			}
		}
		all = append(all, h)
	}
	return all
}

func (s stores) write(ctx context.Context, to ledger.Store, value ledger.Value) error {
	switch to {
	case ledger.Database:
		return s.WriteDatabase(ctx, value)
	case ledger.Etcd:
		return expect(s.Kubernetes(ctx, http.MethodPatch, configMap, fmt.Sprintf(`{"data": {"value": %q}}`, value)))
	default:
		id, _ := s.volumeID(ctx, to)
		return expect(s.Region(ctx, http.MethodPut, "/sim/volumes/"+id+"/content", string(value)))
	}
}
