package addons

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/addons/profile"
	"bastide/internal/addons/source"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
)

func TestADownloadOutlivesAnEarlyReadingThatKubernetesDoesNotAnswer(t *testing.T) {
	e := estateOfCharts(t, "shop", "")
	e.Addons.Charts = []estate.Chart{{Name: "shop", Chart: "shop", Repository: "https://charts.example.org", Version: "1.0.0"}}

	synctest.Test(t, func(t *testing.T) {
		dropped := make(chan struct{})
		drop := sync.OnceFunc(func() { close(dropped) })
		silent := calls(func(r *http.Request) (*http.Response, error) {
			<-r.Context().Done()
			drop()
			return nil, r.Context().Err()
		})
		repository := calls(func(r *http.Request) (*http.Response, error) {
			<-dropped
			return &http.Response{StatusCode: http.StatusNotFound, Body: http.NoBody, Request: r}, nil
		})

		var notices atomic.Int32
		l := &Layer{Estate: e,
			API:   func() (*kube.Client, error) { return kube.New("https://cluster.example.org", silent, time.Hour) },
			Facts: func(context.Context, plan.Known) (profile.Facts, error) { return profile.Facts{}, nil },
			Charts: source.Options{Transport: repository, Notice: func(string) { notices.Add(1) },
				LookupEnv: func(string) (string, bool) { return "", false }}}

		cloud := plan.Live{Steps: map[string]plan.Observed{}}
		defer l.Begin(t.Context(), cloud, func() bool { return true })()
		synctest.Wait()
		if notices.Load() != 1 {
			t.Fatal("the download has not begun")
		}

		if r := l.reading(t.Context(), cloud, false); r.mistake == nil || notices.Load() != 1 {
			t.Errorf("got the error %v after %d downloads, want that of the first", r.mistake, notices.Load())
		}
	})
}
