package rehearse

import (
	"fmt"
	"strings"
	"time"

	"bastide/internal/ui"
)

// recovered is the JSON output of a disaster that loses data.
type recovered struct {
	Stores     []string `json:"stores"`
	AgeMS      int64    `json:"ageMs"`      // from the request for the point to the loss
	RecoveryMS int64    `json:"recoveryMs"` // from the loss until all records were read again
	Speed      float64  `json:"speed"`      // how much faster than real the region's delays were
}

// reportData prints which data came back and how fast, if the rehearsal lost any.
func (r *rehearser) reportData(v *ui.Verdict) {
	loss := r.play.DataLoss
	if loss == nil {
		return
	}
	for _, s := range loss.Records.Skipped {
		v.NotRehearsed = append(v.NotRehearsed, ui.NotRehearsed{What: s.What, Why: s.Why, Do: s.Do})
	}
	if loss.Recovered.IsZero() {
		return
	}
	age := loss.Lost.Sub(loss.Saved)
	took := loss.Recovered.Sub(loss.Lost)
	stores := loss.Records.Stores()
	old := strings.TrimSuffix(fmt.Sprintf("%s; %s", age.Round(time.Second), loss.Schedule), "; ")
	r.UI.Result("recovery", fmt.Sprintf("restored:       %s\nage of data:    %s\nrecovery time:  %s, %s",
		strings.Join(stores, ", "), old, took.Round(time.Second), atSpeed(r.Speed)),
		recovered{stores, age.Milliseconds(), took.Milliseconds(), r.Speed})
	if v.Passed {
		v.Sentence += fmt.Sprintf(": recovery took %s, and its data was %s old", took.Round(time.Second),
			age.Round(time.Second))
	}
}

func atSpeed(speed float64) string {
	if speed == 1 {
		return "at real speed"
	}
	return fmt.Sprintf("in a region %g times as fast as the real one", speed)
}
