package cnpg

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
)

// candidate is an instance, as its control file describes it.
type candidate struct {
	instance   string
	system     string // initdb chooses it, and standbys inherit it
	timeline   int    // each promotion begins a higher one
	replayed   int    // the timeline that a standby has reached since its checkpoint
	wasPrimary bool
	checkpoint uint64 // its position in the log, in bytes
	fromPoint  bool
}

var (
	systemLine     = regexp.MustCompile(`(?m)^Database system identifier: +(\d+)$`)
	stateLine      = regexp.MustCompile(`(?m)^Database cluster state: +(.+)$`)
	timelineLine   = regexp.MustCompile(`(?m)^Latest checkpoint's TimeLineID: +(\d+)$`)
	replayedLine   = regexp.MustCompile(`(?m)^Min recovery ending loc's timeline: +(\d{1,9})$`)
	checkpointLine = regexp.MustCompile(`(?m)^Latest checkpoint location: +(\w+)/(\w+)$`)
)

func parseControlFile(text string) (c candidate, err error) {
	system := systemLine.FindStringSubmatch(text)
	state := stateLine.FindStringSubmatch(text)
	timeline := timelineLine.FindStringSubmatch(text)
	checkpoint := checkpointLine.FindStringSubmatch(text)
	if system == nil || state == nil || timeline == nil || checkpoint == nil {
		return c, fmt.Errorf("pg_controldata printed %q", text)
	}

	c.system = system[1]
	c.wasPrimary = state[1] != "in archive recovery" && state[1] != "shut down in recovery"
	if c.timeline, err = strconv.Atoi(timeline[1]); err != nil {
		return c, err
	}

	if found := replayedLine.FindStringSubmatch(text); found != nil {
		c.replayed, _ = strconv.Atoi(found[1]) // it has only digits
	}

	c.checkpoint, err = strconv.ParseUint(fmt.Sprintf("%s%08s", checkpoint[1], checkpoint[2]), 16, 64)
	return c, err
}

// latest returns the instance that wrote last.
func latest(all []candidate) (best candidate, _ error) {
	if len(all) == 0 {
		return best, errors.New("none of its volumes contains a database")
	}

	best = all[0]
	for _, c := range all[1:] {
		if c.system != best.system {
			return best, fmt.Errorf("the volumes of %s and %s contain different databases", best.instance, c.instance)
		}
		if c.follows(best) {
			best = c
		}
	}
	return best, nil
}

// follows compares timelines first, because a failed primary may never have learnt of its successor.
func (c candidate) follows(other candidate) bool {
	switch {
	case c.timeline != other.timeline:
		return c.timeline > other.timeline
	case c.fromPoint == other.fromPoint && c.wasPrimary != other.wasPrimary:
		return c.wasPrimary
	case c.checkpoint != other.checkpoint:
		return c.checkpoint > other.checkpoint
	}
	return other.fromPoint && !c.fromPoint
}

// keptLog is the operator's default of wal_keep_size.
const keptLog = 512 << 20

// lagsFarBehind reports whether a primary might lack the log that a standby needs. One that was cloned and promoted
// after the standby had stopped has never had it.
func (c candidate) lagsFarBehind(primary candidate) bool {
	missedPromotion := max(c.timeline, c.replayed) < primary.timeline
	return missedPromotion || c.checkpoint+keptLog < primary.checkpoint
}
