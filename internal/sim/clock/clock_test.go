package clock

import (
	"testing"
	"time"
)

func TestBeatsKeepTheirPeriodOnAverage(t *testing.T) {
	for _, period := range []time.Duration{200, 500, 750, 1250, 1875, 2000, 15000} {
		period *= time.Millisecond

		const beats = 80
		var now time.Duration
		for range beats {
			now += untilBeat(now, period)
			if period >= commonBeat && now%commonBeat != 0 {
				t.Fatalf("a period of %s ends at %s, which is not a common beat", period, now)
			}
		}

		if now != beats*period {
			t.Errorf("%d periods of %s end at %s", beats, period, now)
		}
	}
}
