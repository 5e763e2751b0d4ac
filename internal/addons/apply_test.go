package addons

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/kube"
)

type calls func(*http.Request) (*http.Response, error)

func (c calls) RoundTrip(r *http.Request) (*http.Response, error) { return c(r) }

// The program that brings a kind may still be starting, so up waits for it. Then it says what is
// missing, and not only that it has waited.
func TestUnknownKindIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api, err := kube.New("https://cluster", calls(func(r *http.Request) (*http.Response, error) {
			select {
			case <-time.After(700 * time.Millisecond): // so that the last call is cut off
			case <-r.Context().Done():
				return nil, r.Context().Err()
			}
			return &http.Response{StatusCode: http.StatusNotFound, Header: http.Header{"Content-Type": {"application/json"}},
				Body: io.NopCloser(strings.NewReader(`{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"NotFound","code":404}`))}, nil
		}), time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		team, err := kube.Decode([]byte("{apiVersion: example.org/v1, kind: Team, metadata: {name: a}}"))
		if err != nil {
			t.Fatal(err)
		}
		told := 0
		r := rollout{Layer: &Layer{Step: func(string, string) { told++ }}, api: api, addOn: addOn{name: "teams"}}
		start := time.Now()
		err = r.apply(context.Background(), team)
		if err == nil || !strings.Contains(err.Error(), "the cluster has no kind Team in example.org/v1") ||
			!strings.Contains(err.Error(), "CustomResourceDefinition") {
			t.Errorf("after %s: %v", time.Since(start), err)
		}
		if told != 1 {
			t.Errorf("it said %d times what it waits for", told)
		}
	})
}
