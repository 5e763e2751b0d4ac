package store

import (
	"context"
	"errors"

	"bastide/internal/scaleway/objects"
)

// alertsPrefix has what maintain remembers for its alerts: a record for each receiver, and one for each upgrade that
// was due. A reader needs them, so they are not encrypted.
const alertsPrefix = "alerts/"

// AlertRecord reads a record of maintain. It is nil if there is none.
func (s *Store) AlertRecord(ctx context.Context, name string) ([]byte, error) {
	o, _, err := s.read(ctx, alertsPrefix+name)
	if err != nil && !objects.Is(err, "NoSuchKey", "NoSuchBucket") {
		return nil, s.objects.CannotTell("could not read "+alertsPrefix+" in the bucket "+s.Name, err)
	}
	return o.body, nil
}

// KeepAlertRecord writes a record, without the lock: an alert cannot wait for another run. It creates no bucket.
func (s *Store) KeepAlertRecord(ctx context.Context, name string, text []byte) error {
	if exists, err := s.Exists(ctx); err != nil {
		return err
	} else if !exists {
		return errors.New("the estate has no bucket")
	}
	return s.overwrite(ctx, alertsPrefix+name, text, 0)
}
