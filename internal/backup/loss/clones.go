package loss

import (
	"slices"

	"bastide/internal/store"
)

// cloned reports whether a new claim has got the data of its earlier lives from another instance: one that has that
// data, or was restored before the claim got its volume. The newest record comes first.
func (now Present) cloned(claim Subject, earlier []Life, records []store.Point) bool {
	c := now.Claims[claim]
	if len(earlier) == 0 || len(c.Sources) == 0 {
		return false
	}

	lost := unrestored(earlier)
	heirs := heirsOf(lost[len(lost)-1].Points[0], append([]Subject{claim}, c.Sources...), records)
	return slices.Contains(heirs, c.Volume) || slices.ContainsFunc(c.Sources, func(s Subject) bool {
		from := now.Claims[s]
		restored := !Succeeds(from.Volume, "") && (c.Volume == "" || from.Since.Before(c.Since))
		return from.Volume != "" && !from.Dead && (slices.Contains(heirs, from.Volume) || restored)
	})
}

// heirsOf returns the volumes that some instances had in a point, and those that later ran together with one of them.
func heirsOf(first store.Point, instances []Subject, records []store.Point) []string {
	volumesIn := func(p store.Point) (volumes []string) {
		for _, s := range instances {
			if name := s.volumeIn(p).Volume; name != "" {
				volumes = append(volumes, name)
			}
		}
		return volumes
	}

	heirs := volumesIn(first)
	isHeir := func(volume string) bool { return slices.Contains(heirs, volume) }
	for _, p := range slices.Backward(records) {
		if together := volumesIn(p); p.Taken.After(first.Taken) && slices.ContainsFunc(together, isHeir) {
			heirs = append(heirs, together...)
		}
	}
	return heirs
}
