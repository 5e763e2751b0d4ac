package compat

import (
	"bytes"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"reflect"
	"testing"

	"bastide/internal/incluster"
	"bastide/internal/kube"
	"bastide/internal/session"
)

func TestStoredPodSettingsLoad(t *testing.T) {
	forEach(t, withPod, func(t *testing.T, r release) {
		pod, err := session.Open(session.Config{Path: r.stored + "pod", InCluster: true, Notice: func(text string) { t.Log(text) },
			LookupEnv: lookupIn(map[string]string{"TMPDIR": t.TempDir()})})
		check(t, err)
		t.Cleanup(func() { check(t, pod.Close()) })

		got := offers{}
		got.leaves("volume", reflect.ValueOf(pod.Pod()))
		got.leaves("file", reflect.ValueOf(pod.Estate))
		got.add("digest of the files: %s", pod.Pod().Files.Digest())
		got.includesAll(t, r, r.opened(t, "pod").writtenIn(t, []byte(pod.Pod().Files.Estate)))

		keyring, err := pod.Keyring()
		check(t, err)
		for _, file := range r.glob(t, "bucket/etcd/*.age") {
			plain, err := keyring.DecryptSnapshot(bytes.NewReader(read(t, file)))
			check(t, err)
			_, err = io.Copy(io.Discard, plain)
			check(t, err)
		}
	})
}

// A pod stops its work if the bucket names other settings.
func TestStoredPodIsUpToDate(t *testing.T) {
	forEach(t, withPod, func(t *testing.T, r release) {
		volume, err := incluster.Read(r.stored + "pod")
		check(t, err)
		kept, err := r.open(t).Store()
		check(t, err)

		record, err := kept.PodRecord(t.Context())
		check(t, err)

		if record.Settings != volume.Digest {
			t.Errorf("the bucket names the settings %q, and the pod has %q", record.Settings, volume.Digest)
		}
	})
}

func TestStoredPodRoundsAreRead(t *testing.T) {
	forEach(t, withPod, func(t *testing.T, r release) {
		routes := http.NewServeMux()
		routes.HandleFunc("GET /apis/coordination.k8s.io/v1/namespaces/kube-system/leases/bastide-maintain",
			func(w http.ResponseWriter, call *http.Request) { http.ServeFile(w, call, r.stored+"pod/lease.json") })
		server := httptest.NewServer(routes)
		t.Cleanup(server.Close)

		rounds, err := incluster.ReadRounds(t.Context(), func() (*kube.Client, error) {
			return kube.New(server.URL, server.Client().Transport, math.MaxInt64)
		})
		check(t, err)

		got := offers{}
		got.add("installed: %s", rounds.Installed.UTC())
		got.add("last round: %s", rounds.Last.UTC())
		got.add("failure: %q", rounds.Failure)
		got.add("cure: %q", string(rounds.Cure))
		got.add("running: %q", rounds.Running)
		got.includes(t, r, "rounds")
	})
}
