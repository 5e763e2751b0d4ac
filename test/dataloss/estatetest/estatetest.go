// Package estatetest gives the quick tests of a package an estate in a simulated region. It takes over the process's
// environment and network, so these tests cannot run in parallel.
package estatetest

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/estate"
	"bastide/internal/rehearsal"
	"bastide/internal/session"
	"bastide/internal/sim"
	"bastide/internal/sim/api"
	"bastide/test/dataloss/model"
)

// World is an environment with its region. Nothing of the estate exists at first.
type World struct {
	*testing.T
	Dir     string         // of the environment
	User    *User          // of the session that was opened last
	Cluster *model.Cluster // nil on loopback

	stage  *rehearsal.Stage
	access sim.Access
}

// Run runs a test in fake time, with the model of a cluster and without a door. The patches change the smallest file.
func Run(t *testing.T, test func(*World), patches ...string) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2027, 1, 4, 9, 0, 0, 0, time.UTC)))
		w, options := prepare(t, patches)
		w.Cluster = model.New(w.stage.Dir)
		w.Cluster.Region = w.call
		w.Cluster.Change = func(_ string, effect func()) error {
			effect()
			return nil
		}

		hardware := api.Options{Machines: w.Cluster, Balancers: model.Balancers{}, Databases: &model.Databases{}}
		region, transport, err := sim.StartInMemory(options, hardware, 100)
		w.Must(err)

		network := http.DefaultTransport
		http.DefaultTransport = transport
		session.PrivateNetwork = w.Cluster.Dial
		t.Cleanup(func() {
			err := errors.Join(w.Cluster.Close(), region.Close())
			time.Sleep(time.Hour) // for what a command has left running
			http.DefaultTransport = network
			session.PrivateNetwork = nil
			w.Must(err)
		})

		w.enter(region.Access)
		test(w)
	})
}

// OnLoopback returns a world in real time, whose bastion speaks SSH. It cannot run nodes.
func OnLoopback(t *testing.T, patches ...string) *World {
	w, options := prepare(t, patches)
	options.Listen = "127.0.0.1:0"
	options.Speed = 1000
	region, err := sim.Start(options)
	w.Must(err)
	t.Cleanup(func() { w.Must(region.Close()) })

	w.enter(region.Access)
	return w
}

// prepare writes the environment with throwaway keys, and returns the options of its region.
func prepare(t *testing.T, patches []string) (*World, sim.Options) {
	w := &World{T: t, Dir: t.TempDir()}
	w.Write(estate.FileName, smallestFile)
	for _, patch := range patches {
		w.Patch(patch)
	}

	e, err := estate.Load(w.Dir)
	w.Must(err)
	w.stage, err = rehearsal.Build(e, filepath.Join(w.Dir, "stage"), time.Now())
	w.Must(err)
	w.Dir = w.stage.Env

	text, err := os.ReadFile(w.stage.Seed)
	w.Must(err)
	seed, elsewhere, err := sim.ParseSeed(text)
	w.Must(err)

	access := sim.Access{AccessKey: sim.AccessKey, SecretKey: "6a1b1b7e-0000-4000-8000-000000000001",
		Project: e.Scaleway.Project, Region: e.Scaleway.Region, Zone: e.Home()}
	return w, sim.Options{Dir: w.stage.Region, Seed: seed, Elsewhere: elsewhere, Access: access}
}

// enter points the process's environment at the region, and creates the API keys of the add-ons.
func (w *World) enter(access sim.Access) {
	w.access = access
	isolated := []string{"HOME=" + w.stage.Dir, "TMPDIR=" + w.TempDir(), "BASTIDE_CACHE=" + w.TempDir(), "PATH=",
		"SCW_CONFIG_PATH=" + os.DevNull, "SCW_PROFILE=", "SSH_AUTH_SOCK="}
	for _, pair := range append(w.stage.Environ(access), isolated...) {
		name, value, _ := strings.Cut(pair, "=")
		w.Setenv(name, value)
	}

	play := &rehearsal.Play{Stage: w.stage, Access: access}
	w.Must(play.GiveKeys(w.Context()))
}

// call calls the region's API. The status is 0 if there is no answer.
func (w *World) call(ctx context.Context, method, path, body string) (status int, text []byte) {
	request, err := http.NewRequestWithContext(ctx, method, w.access.URL+path, strings.NewReader(body))
	if err != nil {
		return 0, []byte(err.Error())
	}

	request.Header.Set("X-Auth-Token", w.access.SecretKey)
	request.Header.Set("Content-Type", "application/json")
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, []byte(err.Error())
	}
	defer func() { _ = answer.Body.Close() }()

	text, err = io.ReadAll(answer.Body)
	if err != nil {
		return 0, []byte(err.Error())
	}
	return answer.StatusCode, text
}

// Scaleway makes a call to the region that has to succeed, and returns the answer.
func (w *World) Scaleway(method, path, body string) string {
	w.Helper()
	status, text := w.call(w.Context(), method, path, body)
	if status/100 != 2 {
		w.Fatalf("%s %s: status %d, want a success: %s", method, path, status, text)
	}
	return string(text)
}

// Faults replaces the region's fault rules for HTTP.
func (w *World) Faults(rules ...string) {
	w.Helper()
	w.Scaleway(http.MethodPost, "/sim/faults", "http: ["+strings.Join(rules, ", ")+"]")
}

// Kubernetes makes a call to the cluster that has to succeed, and returns the answer.
func (w *World) Kubernetes(method, path, body string) string {
	w.Helper()
	answer := httptest.NewRecorder()
	w.Cluster.ServeHTTP(answer, httptest.NewRequestWithContext(w.Context(), method, path, strings.NewReader(body)))
	if answer.Code != http.StatusOK {
		w.Fatalf("%s %s: status %d, want a success: %s", method, path, answer.Code, answer.Body)
	}
	return answer.Body.String()
}
