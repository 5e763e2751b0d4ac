package api

import (
	"context"
	"errors"
	"net/http"
	"reflect"
	"time"
)

// Attempts bounds how often a creation whose answer was lost is sent again.
const Attempts = 5

// Ensure finds a thing or makes it, so that it exists once however often this
// runs. No API of Scaleway takes an idempotency key: after a lost answer the
// thing is looked for until any lag is over, and only then asked for again.
func Ensure[T any](ctx context.Context, c *Caller, limit time.Duration, find func(context.Context) (T, bool, error),
	post func(context.Context) (T, error)) (T, error) {
	v, _, err := EnsureNew(ctx, c, limit, find, post)
	return v, err
}

// EnsureNew also says whether the thing was made just now, so that a reading may not show it yet. A creation that
// shows late, after a kill or a failed call, can happen twice; the next plan lists the extra resource.
func EnsureNew[T any](ctx context.Context, c *Caller, limit time.Duration, find func(context.Context) (T, bool, error),
	post func(context.Context) (T, error)) (v T, fresh bool, err error) {
	v, found, err := find(ctx)
	if err != nil || found {
		return v, false, err
	}
	begun := time.Now()
	for n := 1; ; n++ {
		err := c.Steady(ctx, limit, func(ctx context.Context) (err error) {
			if v, err = post(ctx); err == nil {
				err = told(v)
			}
			return err
		})
		if err == nil || !Uncertain(err) && n == 1 || ctx.Err() != nil {
			return v, true, err
		}
		// Another attempt may be refused because the one before it was carried out
		// after all, and has the name.
		found, lookErr := false, error(nil)
		if v, found, lookErr = LookAgain(ctx, c, c.Lag(err), find); lookErr != nil || found {
			return v, true, lookErr
		}
		if !Uncertain(err) || n == Attempts || time.Since(begun) > limit {
			return v, true, err
		}
	}
}

// Lag is how long something may stay unseen after its creation failed with an
// error. A call that was given up, by us or by a gateway in between, may still
// be carried out; it is then given the time of another attempt.
func (c *Caller) Lag(err error) time.Duration {
	var lost *LostError
	if errors.As(err, &lost) && lost.late || StatusOf(err) == http.StatusGatewayTimeout {
		return c.Pace.Settle + c.Retry.Attempt
	}
	return c.Pace.Settle
}

// LookAgain looks for something that may have just been made, for as long as a
// reading may lag.
func LookAgain[T any](ctx context.Context, c *Caller, lag time.Duration, find func(context.Context) (T, bool, error)) (T, bool, error) {
	begun := time.Now()
	for {
		v, found, err := find(ctx)
		if err != nil || found || time.Since(begun) > lag {
			return v, found, err
		}
		if err := Sleep(ctx, max(c.Pace.First, c.Pace.Settle/5)); err != nil {
			return v, false, err
		}
	}
}

// told turns an answer to a creation that names no thing into a lost one: there
// may be a thing, and what it is has to be found out.
func told(v any) error {
	if !reflect.Indirect(reflect.ValueOf(v)).IsValid() {
		return &LostError{Method: "the", Path: "creation", Err: errors.New("the answer is empty")}
	}
	if id, has := idOf(v); has && id == "" {
		return &LostError{Method: "the", Path: "creation", Err: errors.New("the answer names no ID")}
	}
	return nil
}

// idOf reads the ID of a thing, if its kind has one. The SDK's types have no method
// for it.
func idOf(v any) (id string, has bool) {
	thing := reflect.Indirect(reflect.ValueOf(v))
	if thing.Kind() != reflect.Struct {
		return "", false
	}
	field := thing.FieldByName("ID")
	return field.String(), field.Kind() == reflect.String
}
