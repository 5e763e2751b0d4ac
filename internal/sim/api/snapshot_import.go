package api

import (
	"errors"
	"fmt"
	"time"

	"bastide/internal/sim/fault"
	"bastide/internal/sim/hardware"
)

// Object is a disk image in object storage when its import starts.
type Object struct {
	SizeBytes int64 // of the snapshot that it becomes
	// Read reads the whole image once. It returns the Talos on the disk, or nil for any
	// other disk. An error makes the import end in status error.
	Read func() (*hardware.TalosImage, error)
	// Content gives the data of a volume that Read has found. It may be nil.
	Content func() []byte
}

// ObjectReader opens a disk image in object storage. An error, such as for a missing
// object or one that is not QCOW2, makes the import end in status error.
type ObjectReader func(region, bucket, key string) (Object, error)

// importTakes is nearly the same for all recorded sizes.
const importTakes = 212 * time.Second

// importSnapshot answers at once. Minutes later the status shows whether the object is a
// good QCOW2 disk.
func importSnapshot(c *call) (any, error) {
	var in struct {
		Bucket  string     `json:"bucket"`
		Key     string     `json:"key"`
		Name    string     `json:"name"`
		Project string     `json:"project_id"`
		Tags    []string   `json:"tags"`
		Size    opt[int64] `json:"size"`
	}
	if err := c.decode(&in); err != nil {
		return nil, err
	}
	if in.Bucket == "" || in.Key == "" {
		return nil, invalid("bucket", "required", "bucket and key are required")
	}
	owner, err := c.owner(in.Project, "", projectForbidden("snapshot"))
	if err != nil {
		return nil, err
	}
	if in.Name == "" {
		in.Name = "snap-" + newID()[:8]
	}
	s := &blockSnapshot{record: newRecord(owner, in.Name, in.Tags), Zone: c.zone(), Size: 1 << 30, Status: "creating"}
	object, err := c.importedObject(in.Bucket, in.Key)
	s.Size = max(object.SizeBytes, in.Size.or(0))
	add(c.world, c.Snapshots, s)
	c.importEnds(s, object, err != nil)
	return c.viewSnapshot(s), nil
}

// importedObject finds the source of an import: an exported snapshot, an object in the
// store, or without a store an empty disk.
func (c *call) importedObject(bucket, key string) (Object, error) {
	if e, ok := c.Exports[bucket+"/"+key]; ok {
		return Object{SizeBytes: e.Size, Read: func() (*hardware.TalosImage, error) { return e.Image, nil }}, nil
	}
	if k, err := c.credential(c.req.Header.Get("X-Auth-Token")); err != nil || !k.may(right{product: "object", action: "read", kind: "object"}) {
		return Object{}, errors.New("the key may not read objects")
	}
	if c.opts.Objects == nil {
		return Object{SizeBytes: 1 << 30, Read: func() (*hardware.TalosImage, error) { return nil, nil }}, nil
	}
	return c.opts.Objects(regionOf(c.zone()), bucket, key)
}

// importEnds reads the object without blocking other calls, and sets the result when
// the import's time is over.
func (w *world) importEnds(s *blockSnapshot, object Object, failed bool) {
	var image *hardware.TalosImage
	if object.Read != nil {
		w.region.effects.do(s.ID, func() {
			var err error
			if image, err = object.Read(); err != nil {
				failed = true
			}
		})
	}
	takes, ends := w.importTrouble(s.Name)
	w.after(takes, func(w *world) {
		s, ok := w.Snapshots.get(s.ID)
		if !ok || s.Status != "creating" {
			return
		}
		s.Status, s.Image = "available", image
		if object.Content != nil {
			s.Content = object.Content()
		}
		if failed || ends || w.region.faults.Disproves(fault.ImageImport) {
			s.Status, s.Image = "error", nil
		}
		s.touch()
	}, s.ID)
}

// These events of a fault script happen to the next import of a snapshot of that name.
const (
	// eventImportError makes a good image end in status error.
	eventImportError = "snapshot-import-error"
	// eventImportSlow makes the import take longer by params.for, in the region's time.
	eventImportSlow = "snapshot-import-slow"
)

func isImportEvent(e hardware.NodeEvent) bool {
	return e.Event == eventImportError || e.Event == eventImportSlow
}

func checkImportEvent(e hardware.NodeEvent) error {
	if e.Event == eventImportSlow {
		if _, err := eventDelay(e); err != nil {
			return err
		}
	}
	return nil
}

// eventDelay is how much longer something takes.
func eventDelay(e hardware.NodeEvent) (time.Duration, error) {
	text, _ := e.Params["for"].(string)
	d, err := time.ParseDuration(text)
	if err != nil || d <= 0 {
		return 0, fmt.Errorf("params.for is %q, no duration such as 30m", text)
	}
	return d, nil
}

func (r *Region) troubleImport(e hardware.NodeEvent) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.world.ImportTrouble[e.Node] = append(r.world.ImportTrouble[e.Node], e)
}

// importTrouble takes the events for an import of that name, one of each kind.
func (w *world) importTrouble(name string) (takes time.Duration, fails bool) {
	takes = importTakes
	var left []hardware.NodeEvent
	slowed := false
	for _, e := range w.ImportTrouble[name] {
		switch {
		case e.Event == eventImportError && !fails:
			fails = true
		case e.Event == eventImportSlow && !slowed:
			d, _ := eventDelay(e) // checked when it was loaded
			takes, slowed = takes+d, true
		default:
			left = append(left, e)
		}
	}
	w.ImportTrouble[name] = left
	return takes, fails
}
