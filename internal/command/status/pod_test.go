package status

import (
	"testing"
	"time"

	"bastide/internal/incluster"
)

func TestAPodThatIsLateOrFails(t *testing.T) {
	w := newWorld(t)
	w.Rounds = incluster.Rounds{Installed: time.Now().Add(-day), Last: time.Now()}
	w.wantCauses()
	w.Rounds.Failure = "the task points failed"
	w.wantCauses("maintain-failing")
	w.Rounds.Last = time.Now().Add(-time.Hour)
	w.wantCauses("maintain-late")
}
