package addons

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/kube"
)

// The time can end while the cause is read. Then the answer before has more to say.
func TestAWaitKeepsItsCauseWhenTheTimeEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		r, tries := &rollout{Layer: &Layer{Step: func(string, string) {}}}, 0
		err := r.Insist(ctx, &kube.Object{}, "is not ready", time.Hour, func(ctx context.Context) error {
			tries++
			if tries == 1 {
				return errors.New("Available: 0/1; FailedMount")
			}
			<-ctx.Done()
			return errors.New("Available: 0/1")
		})
		if err == nil || !strings.Contains(err.Error(), "FailedMount") {
			t.Errorf("got %v", err)
		}
	})
}
