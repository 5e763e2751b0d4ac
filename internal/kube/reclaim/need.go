package reclaim

import (
	"context"
	"strings"
	"time"

	"bastide/internal/kube"
)

// Need records whether a claim has missed the data of a waiting volume.
//
// It is stored after the volume's date, in the same annotation. An older release cannot parse that, so it starts the
// volume's time again instead of deleting it, and an older admission policy lets the maintenance pod write it.
type Need string

// The stored values.
const (
	NeverNeeded Need = ""
	Needed      Need = "needed"     // its time does not run
	WasNeeded   Need = "was-needed" // its date is the end of the need
)

func (n Need) withDate(since time.Time) string {
	return strings.TrimSuffix(since.UTC().Format(time.RFC3339Nano)+","+string(n), ",")
}

// Need returns what the last round of maintain has recorded.
func (w Waiting) Need() Need {
	_, need := w.dateAndNeed()
	return need
}

func (w Waiting) dateAndNeed() (string, Need) {
	if !IsMarked(&w.PersistentVolume) {
		return "", NeverNeeded
	}

	date, need, _ := strings.Cut(w.Annotations[sinceAnnotation], ",")
	return date, Need(need)
}

// BeginNeed marks the volume, and stops its time.
func (w Waiting) BeginNeed(ctx context.Context, api *kube.Client) error {
	return w.patch(ctx, api, w.markedPolicy(), map[string]string{sinceAnnotation: Needed.withDate(w.Since())})
}

// DateAsNeeded is Date and BeginNeed in one change.
func (w Waiting) DateAsNeeded(ctx context.Context, api *kube.Client, since time.Time, s Settings) error {
	return w.date(ctx, api, Needed.withDate(since), s)
}

// EndNeed starts the volume's time again from its beginning.
func (w Waiting) EndNeed(ctx context.Context, api *kube.Client, now time.Time) error {
	return w.patch(ctx, api, w.markedPolicy(), map[string]string{sinceAnnotation: WasNeeded.withDate(now)})
}
