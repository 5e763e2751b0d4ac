package store

import (
	"context"
	"encoding/json"
	"time"

	"bastide/internal/scaleway/objects"
)

// intentKey is the object that says what an unfinished restore was doing.
const intentKey = "restore.json"

// intentLife is how long after its start a later run continues an unfinished restore.
const intentLife = 24 * time.Hour

// Intent is what a restore set out to do. The cluster alone does not show it to the next run.
type Intent struct {
	Newest   bool   `json:"newest,omitempty"` // it wanted the newest data; otherwise the rest names the data
	Snapshot string `json:"snapshot,omitempty"`
	From     string `json:"from,omitempty"`
	File     string `json:"file,omitempty"`

	Point PointRestore `json:"point,omitzero"` // the snapshot is that of a point, whose other parts come back too
}

// PointRestore is how far the restore of a point has come.
type PointRestore struct {
	Run     string `json:"run"`               // it makes the names of the new volumes
	Stop    string `json:"stop,omitempty"`    // it changes each time that workers are stopped
	Loaded  bool   `json:"loaded,omitempty"`  // the databases have the point's data
	Partial bool   `json:"partial,omitempty"` // the user accepts a partial point
	Rebuild string `json:"rebuild,omitempty"` // the lost estate's folder in the replica
}

// OfPoint says that a whole point is restored. Such an intent does not expire, because etcd alone would not fit the
// other data.
func (i Intent) OfPoint() bool { return i.Point.Run != "" }

// String names the data; empty without an intent.
func (i Intent) String() string {
	switch {
	case i.Newest:
		return "the newest data that is left"
	case i.File != "":
		return "the file " + i.File
	case i.OfPoint():
		return "the point " + i.Snapshot
	case i.Snapshot != "":
		return "the snapshot " + i.Snapshot
	}
	return ""
}

// Intent reads what the last restore set out to do. It is empty if no restore of the last day is unfinished.
func (s *Store) Intent(ctx context.Context) (i Intent, err error) {
	o, err := s.get(ctx, intentKey)
	switch {
	case objects.Is(err, "NoSuchKey") || objects.Is(err, "NoSuchBucket"):
		return i, nil
	case err == nil:
		err = json.Unmarshal(o.body, &i)
		if o.age > intentLife && !i.OfPoint() {
			return Intent{}, nil
		}
	}
	if err != nil {
		return i, s.objects.CannotTell("could not read "+intentKey+" in the bucket "+s.Name, err)
	}
	return i, nil
}

// SetIntent records what a restore sets out to do. An empty intent deletes the record.
func (s *Store) SetIntent(ctx context.Context, i Intent) error {
	text, err := json.Marshal(i)
	if i == (Intent{}) {
		err = s.erase(ctx, intentKey, "")
	} else if err == nil {
		_, err = s.put(ctx, intentKey, append(text, '\n'), "application/json")
	}
	if err != nil && !objects.Is(err, "NoSuchKey") {
		return s.objects.Failed("could not write "+intentKey+" to the bucket "+s.Name, err)
	}
	return nil
}
