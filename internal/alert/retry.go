package alert

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"
)

const (
	// tries is how often a round makes one call at most.
	tries = 3
	// firstPause doubles with each try.
	firstPause = time.Second
	// longestPause bounds Retry-After. A receiver that asks for more gets its alerts from a later round.
	longestPause = 30 * time.Second
)

// temporary is a failure that another try may not meet.
type temporary struct {
	error
	retryAfter time.Duration // 0 if the receiver did not say
}

// call is callOnce, repeated after temporary failures.
func (r receiver) call(
	ctx context.Context, method string, body []byte, most int64,
) (answer []byte, date time.Time, err error) {
	pause := firstPause
	for try := 1; ; try++ {
		answer, date, err = r.callOnce(ctx, method, body, most)
		failure, isTemporary := errors.AsType[temporary](err)
		if !isTemporary || try == tries || failure.retryAfter > longestPause {
			return answer, date, err
		}
		r.sleep(ctx, max(pause, failure.retryAfter))
		pause *= 2
	}
}

// refusal makes the error of an answer temporary if its status says that the receiver is busy or broken.
func refusal(res *http.Response, date time.Time, err error) error {
	if res.StatusCode < 500 && res.StatusCode != http.StatusTooManyRequests &&
		res.StatusCode != http.StatusRequestTimeout {
		return err
	}
	return temporary{err, retryAfter(res.Header.Get("Retry-After"), cmp.Or(date, time.Now()))}
}

// retryAfter reads the header, which has a number of seconds or a time by the receiver's clock.
func retryAfter(header string, now time.Time) time.Duration {
	if seconds, err := strconv.ParseFloat(header, 64); err == nil && seconds > 0 {
		return time.Duration(min(seconds, time.Hour.Seconds()) * float64(time.Second))
	}
	if at, err := http.ParseTime(header); err == nil {
		return at.Sub(now)
	}
	return 0
}
