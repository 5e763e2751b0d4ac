package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"
)

// podKey says which settings the pod of maintain has to have. It is in the bucket, which no restore turns back, and
// among the other records of maintain.
const podKey = alertsPrefix + "pod.json"

// PodRecord is the content of that object.
type PodRecord struct {
	Settings string        `json:"settings"` // their digest; empty if no pod should run
	Age      time.Duration `json:"-"`        // by the store's clock
}

// PodRecord reads it. One that is missing or damaged is empty, and up writes it again.
func (s *Store) PodRecord(ctx context.Context) (r PodRecord, err error) {
	o, err := s.get(ctx, podKey)
	if err != nil && !objects.Is(err, "NoSuchKey", "NoSuchBucket") {
		return r, s.objects.CannotTell("could not read "+podKey+" in the bucket "+s.Name, err)
	}
	_ = json.Unmarshal(o.body, &r)
	r.Age = o.age
	return r, nil
}

// KeepPodRecord writes it. The caller holds the lock.
func (s *Store) KeepPodRecord(ctx context.Context, r PodRecord) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return s.overwrite(ctx, podKey, append(text, '\n'), keptVersions)
}

// podPatience is how long a command waits for a task of the pod.
const podPatience = 30 * time.Minute

// errPodBusy is the ErrBusy of a lock that the pod of maintain holds.
var errPodBusy = fmt.Errorf("%w", ErrBusy)

// AcquireAfterPod is Acquire, but waits while the pod of maintain holds the lock. Nobody can foresee when it does, so
// a refusal would fail scripts at random.
func (s *Store) AcquireAfterPod(ctx context.Context, r Request) (*Held, error) {
	told := false
	for end := time.Now().Add(podPatience); ; {
		held, err := s.Acquire(ctx, r)
		if r.InCluster || !errors.Is(err, errPodBusy) || time.Now().After(end) {
			return held, err
		}
		for time.Now().Before(end) {
			there, _ := s.current(ctx) // Acquire reports the error
			if there == nil || !there.InCluster || there.Expired || there.Ended {
				break
			}
			if !told {
				s.o.Notice(fmt.Sprintf("waiting for maintain in the cluster, which holds the lock for a task; "+
					"if you cannot wait, `%s` ends that task", UnlockCommand(there.ID)))
				told = true
			}
			if err := api.Sleep(ctx, time.Second); err != nil {
				return nil, err
			}
		}
	}
}
