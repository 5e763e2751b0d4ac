package images

import (
	"fmt"
	"sync"
	"time"
)

// telling is the time between two messages about progress. Without a terminal, each is a line of
// its own.
const telling = 2 * time.Second

// Reading counts what a step has read, in bytes.
type Reading struct {
	Read           int64
	Total          int64 // 0 if unknown
	BytesPerSecond int64 // 0 until it is known
}

// Pace turns byte counts into messages, at a pace that people can read.
func Pace(say func(text string, r Reading)) func(read, total int64) { return pace(time.Now, say) }

func pace(now func() time.Time, say func(string, Reading)) func(read, total int64) {
	var mu sync.Mutex
	var begun, last time.Time
	var first int64 // bytes read before the clock started
	told := int64(-1)
	return func(read, total int64) {
		mu.Lock()
		defer mu.Unlock()
		at := now()
		if begun.IsZero() { // the time before the first byte says nothing about the speed
			begun, last, first = at, at, read
		}
		if at.Sub(last) < telling || read == told {
			return
		}
		last, told = at, read
		r := Reading{Read: read, Total: max(total, 0)}
		if took := at.Sub(begun); read-first >= enough && took >= telling {
			r.BytesPerSecond = int64(float64(read-first) / took.Seconds())
		}
		say(r.String(), r)
	}
}

// enough is how many bytes it takes to estimate the speed.
const enough = 1_000_000

// String returns text such as "120 of 210 MB, 34.0 MB/s, 3s left".
func (r Reading) String() string {
	const mega = 1_000_000
	text := fmt.Sprintf("%d MB", r.Read/mega)
	if r.Total > 0 {
		text = fmt.Sprintf("%d of %d MB", r.Read/mega, r.Total/mega)
	}
	if r.BytesPerSecond == 0 {
		return text
	}
	text += fmt.Sprintf(", %.1f MB/s", float64(r.BytesPerSecond)/mega)
	if r.Total > 0 {
		left := float64(r.Total-r.Read) / float64(r.BytesPerSecond)
		text += fmt.Sprintf(", %s left", time.Duration(left*float64(time.Second)).Round(time.Second))
	}
	return text
}
