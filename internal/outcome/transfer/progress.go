package transfer

import (
	"context"
	"fmt"
	"sync"
	"time"

	"bastide/internal/outcome/activity"
)

// progress adds up the calls of one transfer.
type progress struct {
	what  string
	total int64
	begun time.Time

	mu    sync.Mutex
	bytes int64
	shown time.Time
}

type progressKey struct{}

type tellKey struct{}

// Telling sends progress to a step of a plan, because its line hides the activities.
func Telling(ctx context.Context, tell func(text string)) context.Context {
	return context.WithValue(ctx, tellKey{}, tell)
}

// tellEvery is long, because a log keeps each line of a step.
const tellEvery = 10 * time.Second

// Count returns a context whose watches show their progress with the present activity. A total of 0 is unknown.
func Count(ctx context.Context, what string, total int64) context.Context {
	now := time.Now()
	return context.WithValue(ctx, progressKey{}, &progress{what: what, total: total, begun: now, shown: now})
}

// Show begins an activity, and counts a transfer of unknown size for it.
func Show(ctx context.Context, what string) (_ context.Context, end func()) {
	return Count(ctx, what, 0), activity.Begin(ctx, what)
}

func count(ctx context.Context, n int64) {
	p, ok := ctx.Value(progressKey{}).(*progress)
	if !ok {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.bytes += n
	tell, inStep := ctx.Value(tellKey{}).(func(string))
	switch quiet := time.Since(p.shown); {
	case inStep && quiet >= tellEvery:
		tell(p.what + ": " + p.describe())
	case !inStep && quiet >= time.Second:
		activity.Note(ctx, p.describe())
	default:
		return
	}
	p.shown = time.Now()
}

// describe returns text such as "12.0 of 42.0 MB, 0.62 MB/s".
func (p *progress) describe() string {
	const mega = 1e6
	done := float64(p.bytes) / mega
	speed := done / time.Since(p.begun).Seconds()
	if p.total > 0 {
		return fmt.Sprintf("%.1f of %.1f MB, %.2f MB/s", done, float64(p.total)/mega, speed)
	}
	return fmt.Sprintf("%.1f MB, %.2f MB/s", done, speed)
}
