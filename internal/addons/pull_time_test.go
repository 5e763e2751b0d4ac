package addons

import (
	"errors"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

func TestWaitIncludesTheExtraPullTime(t *testing.T) {
	for _, extra := range []time.Duration{0, 20 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			silent := calls(func(*http.Request) (*http.Response, error) { return nil, errors.New("no answer") })
			api, err := kube.New("https://cluster", silent, time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			r := rollout{Layer: &Layer{Estate: &estate.Estate{}, ExtraPullTime: extra, Step: func(string, string) {}}, api: api,
				addOn: addOnWith(t, "agent", "{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: a, namespace: a}}")}

			start := time.Now()
			err = r.await(t.Context(), r.objects)

			if waited := time.Since(start); err == nil || waited != forReady+extra {
				t.Errorf("waited %s, want %s: %v", waited, forReady+extra, err)
			}
		})
	}
}
