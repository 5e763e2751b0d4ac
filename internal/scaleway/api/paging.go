package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"sync/atomic"

	"github.com/scaleway/scaleway-sdk-go/scw"
)

// PageSize is the largest that every product accepts.
const PageSize = 100

// rereads is how often a listing is read that does not add up before it counts
// as unreadable. Something may come or go between two pages.
const rereads = 4

// MostPages is more than any estate or project has; a longer listing is a lie.
const MostPages = 1000

// untold is the total of a listing that does not say how long it is.
const untold = -1

// Page is the part of a listing that a call asks for.
type Page struct {
	Number *int32
	Size   *uint32
	With   scw.RequestOption
}

// List reads a listing to its end, page by page. The SDK's own WithAllPages is
// not used: it trusts a total that some products do not send, and stops after
// the first page. items are those of an answer, and the total that its body tells.
func List[T, R any](
	ctx context.Context, c *Caller, what string, call func(Page) (R, error), items func(R) ([]*T, uint64),
) ([]*T, error) {
	return ListBy(ctx, c, what, func(v *T) string { id, _ := idOf(v); return id }, call, items)
}

// ListBy is List for things that have no ID: id tells them apart.
func ListBy[T, R any](
	ctx context.Context, c *Caller, what string, id func(*T) string, call func(Page) (R, error), items func(R) ([]*T, uint64),
) ([]*T, error) {
	return listing[*T]{what, id, func(ctx context.Context, n int32) (page[*T], error) {
		ctx, h := SeeHeader(ctx)
		answer, err := call(Page{&n, scw.Uint32Ptr(PageSize), scw.WithContext(ctx)})
		if err != nil {
			return page[*T]{}, err
		}
		all, inBody := items(answer)
		for _, v := range all {
			if v == nil || id(v) == "" {
				return page[*T]{}, errors.New("the listing has an entry without an ID")
			}
			if c.Listed != nil {
				c.Listed(v)
			}
		}
		return page[*T]{all, total(inBody, h)}, nil
	}}.all(ctx, c)
}

// page is one page of a listing, and how long the whole says it is.
type page[T any] struct {
	items []T
	total int
}

// listing is one listing call in terms of pages.
type listing[T any] struct {
	what string // for messages: "servers in fr-par-1"
	id   func(T) string
	read func(ctx context.Context, n int32) (page[T], error)
}

// all reads a listing to its end. What comes back is complete: as many
// different items as the API says there are. Otherwise it is an error that
// means "cannot tell".
func (l listing[T]) all(ctx context.Context, c *Caller) ([]T, error) {
	var doubt error
	for n := 1; n <= rereads; n++ {
		items, err := l.once(ctx)
		if err != nil {
			return nil, c.CannotTell(fmt.Sprintf("the %s could not be listed", l.what), err)
		}
		if doubt = l.check(items); doubt == nil {
			return items.items, nil
		}
		if err := Sleep(ctx, c.Retry.Pause(n)); err != nil {
			return nil, OrLast(err, Doubtful(fmt.Sprintf("the %s could not be listed", l.what), doubt))
		}
	}
	return nil, Doubtful(fmt.Sprintf("the %s could not be listed", l.what), doubt)
}

// once reads the first page, then all others at the same time.
func (l listing[T]) once(ctx context.Context) (page[T], error) {
	first, err := l.read(ctx, 1)
	if err != nil || len(first.items) == 0 || len(first.items) == first.total {
		return first, err
	}
	if first.total == untold {
		return l.toTheEnd(ctx, first)
	}
	last := (first.total + len(first.items) - 1) / len(first.items)
	if last > MostPages {
		return first, fmt.Errorf("the listing says that there are %d and shows %d on its first page", first.total, len(first.items))
	}
	rest := make([]page[T], max(last-1, 0))
	err = Together(ctx, len(rest), func(ctx context.Context, i int) (err error) {
		rest[i], err = l.read(ctx, int32(i)+2)
		return err
	})
	for _, p := range rest {
		first.items = append(first.items, p.items...)
		if p.total != first.total {
			first.total = max(p.total, first.total)
		}
	}
	return first, err
}

// toTheEnd reads a listing that tells no total. It ends with a page that is
// shorter than asked for, or that brings nothing new: the rules of a security
// group have no pages, so each page shows all of them.
func (l listing[T]) toTheEnd(ctx context.Context, whole page[T]) (page[T], error) {
	seen := map[string]bool{}
	news := func(items []T) (any bool) {
		for _, v := range items {
			any = any || !seen[l.id(v)]
			seen[l.id(v)] = true
		}
		return any
	}
	news(whole.items)
	for n, full := int32(2), len(whole.items) >= PageSize; full; n++ {
		if n > MostPages {
			return whole, errors.New("the listing has no end")
		}
		p, err := l.read(ctx, n)
		if err != nil || !news(p.items) {
			return whole, err
		}
		whole.items = append(whole.items, p.items...)
		full = len(p.items) >= PageSize
	}
	return whole, nil
}

func (l listing[T]) check(whole page[T]) error {
	seen := map[string]bool{}
	for _, v := range whole.items {
		seen[l.id(v)] = true
	}
	if len(seen) != len(whole.items) {
		return fmt.Errorf("the listing has one entry twice; it changed while bastide read it")
	}
	if whole.total != untold && whole.total != len(whole.items) {
		return fmt.Errorf("the listing says that there are %d and shows %d", whole.total, len(whole.items))
	}
	return nil
}

// total reads a listing's length, which most products tell in the body and the
// Instance API in a header that the SDK passes on for some listings only.
func total(inBody uint64, seen *http.Header) int {
	if h := seen.Get("X-Total-Count"); h != "" {
		if n, err := strconv.Atoi(h); err == nil {
			return n
		}
	}
	if inBody == 0 {
		return untold
	}
	return int(inBody)
}

type headerKey struct{}

// SeeHeader makes the next call made with the context leave its answer's header
// in the returned place.
func SeeHeader(ctx context.Context) (context.Context, *http.Header) {
	h := &http.Header{}
	return context.WithValue(ctx, headerKey{}, h), h
}

// headers serves seeHeader, and notes that the key was let in.
type headers struct {
	next  http.RoundTripper
	letIn *atomic.Bool
}

func (t *headers) RoundTrip(req *http.Request) (*http.Response, error) {
	res, err := t.next.RoundTrip(req)
	if err == nil && res.StatusCode < 300 {
		t.letIn.Store(true)
	}
	h, ok := req.Context().Value(headerKey{}).(*http.Header)
	if !ok || err != nil {
		return res, err
	}
	*h = res.Header
	if res.StatusCode >= 300 {
		return res, nil
	}
	if err := holdsList(res); err != nil {
		return nil, err
	}
	return res, nil
}

// beginsWithList matches the usual answer to a listing. That need not be parsed here, because Readable has already
// checked that it is valid JSON.
var beginsWithList = regexp.MustCompile(`^\s*\{\s*"\w+"\s*:\s*\[`)

// holdsList fails an answer to a listing that holds no list. The SDK would take
// it for an empty one, and an empty listing is what lets a destroy end well.
func holdsList(res *http.Response) error {
	body, err := io.ReadAll(res.Body)
	_ = res.Body.Close()
	if err != nil {
		return err
	}
	res.Body = io.NopCloser(bytes.NewReader(body))
	if beginsWithList.Match(body) {
		return nil
	}

	var fields map[string]json.RawMessage
	if err := json.Unmarshal(body, &fields); err != nil {
		return fmt.Errorf("the answer to a listing is no JSON object: %w", err)
	}
	for _, v := range fields {
		if v = bytes.TrimSpace(v); bytes.HasPrefix(v, []byte("[")) || bytes.HasPrefix(v, []byte("{")) || bytes.Equal(v, []byte("null")) {
			return nil
		}
	}
	return errors.New("the answer to a listing holds no list")
}
