package api

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"time"
)

const (
	// optionalPatience limits both one attempt and the retries of a reading that the caller can do without.
	optionalPatience = 15 * time.Second
	// failedPatience does the same for all later readings of that product, so that a run waits for it only once.
	failedPatience = 3 * time.Second
)

type optionalKey struct{}

// Optional marks readings that the caller can do without.
func Optional(ctx context.Context) context.Context {
	return context.WithValue(ctx, optionalKey{}, true)
}

// Needed marks readings that get all their time, although an optional one of that product has failed.
func Needed(ctx context.Context) context.Context {
	return context.WithValue(ctx, optionalKey{}, false)
}

// breaker remembers the products at which an optional reading has failed, until they answer again.
type breaker struct{ failed sync.Map }

// limit returns how hard a call is tried.
func (b *breaker) limit(req *http.Request, r Retry) Retry {
	patience := optionalPatience
	optional, marked := req.Context().Value(optionalKey{}).(bool)
	switch _, failed := b.failed.Load(productOf(req)); {
	case marked && !optional:
		return r
	case failed && req.Method == http.MethodGet:
		patience = failedPatience
	case !marked:
		return r
	}

	r.Attempt = min(r.Attempt, patience)
	r.Budget = min(r.Budget, patience)
	r.Cap = min(r.Cap, patience/3)
	r.Quiet = 2 * patience // the caller says what it has left out
	return r
}

// record notes the last answer to a call, which is nil if there was none.
func (b *breaker) record(req *http.Request, res *http.Response) {
	switch optional, _ := req.Context().Value(optionalKey{}).(bool); {
	case res != nil && res.StatusCode < http.StatusInternalServerError:
		b.failed.Delete(productOf(req))
	case optional && req.Context().Err() == nil:
		b.failed.Store(productOf(req), true)
	}
}

func productOf(req *http.Request) string {
	product, _, _ := strings.Cut(strings.TrimPrefix(req.URL.Path, "/"), "/")
	return product
}
