package api

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
)

// ShortageError is the cause of a failure after the wait for a type of Instances has ended.
type ShortageError struct {
	Type, Zone string
	Err        error
}

func (e *ShortageError) Error() string { return e.Err.Error() }
func (e *ShortageError) Unwrap() error { return e.Err }

// OutOfStock says that Scaleway has no hardware for the call at the moment.
func OutOfStock(err error) bool { return errors.As(err, new(*scw.OutOfStockError)) }

type atRiskKey struct{}

// AtRisk has the waits for stock under a context also say what is at risk meanwhile.
func AtRisk(ctx context.Context, sentence string) context.Context {
	return context.WithValue(ctx, atRiskKey{}, sentence)
}

// AwaitStock repeats what needs hardware for a server while its type is out of stock, because most shortages end
// within minutes. try returns that type. It has to look before it buys, as Ensure does.
func AwaitStock(ctx context.Context, c *Caller, name string, try func(context.Context) (string, error)) error {
	kind, err := try(ctx)
	// A wait within try may have used the time up.
	refused := func() bool { return OutOfStock(err) && !errors.As(err, new(*ShortageError)) }
	if !refused() {
		return err
	}

	defer activity.Begin(ctx, "waiting for stock of "+kind)()
	begun := time.Now()
	if c.StockWait > 0 {
		tellShortage(ctx, c, name, kind, begun.Add(c.StockWait))
	}
	for refused() {
		waited := time.Since(begun)
		if waited >= c.StockWait || ctx.Err() != nil {
			return soldOut(c, name, kind, waited, err)
		}
		pause := min(max(c.Pace.Settle, waited/4), time.Minute, c.StockWait-waited)
		if ended := Sleep(ctx, pause); errors.Is(ended, context.Canceled) {
			return ended
		} else if ended == nil {
			_, err = try(ctx)
		}
	}
	return err
}

func tellShortage(ctx context.Context, c *Caller, name, kind string, until time.Time) {
	if say, ok := ctx.Value(teller{}).(func(string)); ok {
		say(fmt.Sprintf("waiting for stock of %s in %s, at most %s", kind, c.Zone, c.StockWait))
	}
	text := fmt.Sprintf("%s waits for stock of %s in %s, trying again until %s", name, kind, c.Zone,
		outcome.Time(until))
	if risk, ok := ctx.Value(atRiskKey{}).(string); ok {
		text += "; " + risk
	}
	if c.notice != nil {
		c.notice(text)
	}
}

func soldOut(c *Caller, name, kind string, waited time.Duration, refusal error) error {
	why, do := c.explain(refusal, Again)
	if told, explained := errors.AsType[*outcome.Error](refusal); explained {
		why = told.Why
	}
	if c.StockWait > 0 {
		why += ", still after " + waited.Round(time.Second).String()
	}
	return outcome.Fail(fmt.Sprintf("the server %s (%s in %s) got no hardware", name, kind, c.Zone), why, do).
		Because(&ShortageError{Type: kind, Zone: string(c.Zone), Err: refusal})
}
