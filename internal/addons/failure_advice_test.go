package addons

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/addons/restored"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

func TestOnlyARejectionBlamesTheAddOn(t *testing.T) {
	answer := func(code int, message string) calls {
		return func(*http.Request) (*http.Response, error) {
			status := fmt.Sprintf(`{"kind":"Status","apiVersion":"v1","status":"Failure","code":%d,"message":%q}`, code, message)
			header := http.Header{"Content-Type": {"application/json"}}
			return &http.Response{StatusCode: code, Header: header, Body: io.NopCloser(strings.NewReader(status))}, nil
		}
	}
	silent := func(r *http.Request) (*http.Response, error) {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}

	const unavailable = "the Kubernetes API was unreachable or too busy"
	for name, c := range map[string]struct {
		server calls
		want   string
	}{
		"a broken pipe":     {func(*http.Request) (*http.Response, error) { return nil, syscall.EPIPE }, unavailable},
		"no answer":         {silent, unavailable},
		"a shutdown":        {answer(503, "apiserver is shutting down"), unavailable},
		"too many requests": {answer(429, "try again later"), unavailable},
		"a full etcd":       {answer(500, "etcdserver: mvcc: database space exceeded"), "fix that cause"},
		"a silent webhook":  {answer(500, "failed calling webhook"), "make sure that the pods of that webhook"},
		"an invalid object": {answer(422, "data: Invalid value"), "correct the add-on"},
		"a large object":    {answer(413, "limit is 3145728"), "correct the add-on"},
	} {
		synctest.Test(t, func(t *testing.T) {
			api, err := kube.New("https://127.0.0.1", c.server, time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			r := &rollout{Layer: &Layer{Step: func(string, string) {}}}

			err = r.ApplyWithRetries(t.Context(), restored.HoldsRef.Object(), "was not applied", func(ctx context.Context) error {
				return api.Patch(ctx, "/api/v1/namespaces/default/configmaps/shop", struct{}{})
			})

			if failed, is := errors.AsType[*outcome.Error](err); !is || !strings.HasPrefix(failed.Do.Text, c.want) {
				t.Errorf("%s: got %v, want the advice %q", name, err, c.want)
			}
		})
	}
}
