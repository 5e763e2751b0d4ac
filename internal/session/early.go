package session

import "context"

// Stage is a stage of a survey, during which its caller can read more.
type Stage int

// The stages after the cloud.
const (
	WithNodes  Stage = iota // as soon as the way to the nodes is open; the reading never opens it
	WithAddOns              // when the nodes have answered; the survey waits for the reading before it compares add-ons
)

// EarlyReading is an Early of any type.
type EarlyReading interface {
	Stop()
	begin(ctx context.Context, v *Survey, stage Stage)
}

// Early is a reading that a survey makes for its caller, who has to call Stop in the end. A survey that starts again
// drops the reading, so a result always belongs to the survey that the caller gets.
type Early[T any] struct {
	Stage Stage
	Read  func(context.Context, *Survey) *T

	cancel  func()
	reached <-chan struct{} // closed when the reading may begin
	done    chan struct{}
	result  *T
}

func (e *Early[T]) begin(ctx context.Context, v *Survey, stage Stage) {
	switch {
	case stage != e.Stage:
	case stage == WithAddOns:
		e.result = e.Read(ctx, v)
	default:
		ctx, e.cancel = context.WithCancel(ctx)
		e.reached = v.reached
		e.done = make(chan struct{})
		go func() {
			defer close(e.done)
			select {
			case <-v.reached:
				e.result = e.Read(ctx, v)
			case <-ctx.Done():
			}
		}()
	}
}

// Result waits for the reading. It returns nil if that has not begun, or ctx ends first.
func (e *Early[T]) Result(ctx context.Context) *T {
	if e.done == nil {
		return e.result
	}

	select {
	case <-e.reached:
	default:
		return nil
	}

	select {
	case <-e.done:
		return e.result
	case <-ctx.Done():
		return nil
	}
}

// Stop cancels the reading, waits for it, and drops its result.
func (e *Early[T]) Stop() {
	if e.done != nil {
		e.cancel()
		<-e.done
	}
	e.done, e.result = nil, nil
}
