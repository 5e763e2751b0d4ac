package alert

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// entry is the last thing that happened to an alert. It has no text, because a record is not encrypted.
//
// Open says what the receiver was told. So a version of bastide that does not know Undelivered still sends what is
// missing, as long as the problem has not changed.
type entry struct {
	Identity
	Cause string    `json:"cause"`
	Task  string    `json:"task,omitempty"`
	Open  bool      `json:"open"`
	At    time.Time `json:"at"`

	Undelivered bool      `json:"undelivered,omitempty"` // the alert or, if it is open, its end
	Since       time.Time `json:"since,omitzero"`        // when a round first found the problem
	Role        Role      `json:"role,omitempty"`
	Region      string    `json:"region,omitempty"`
}

type state int

const (
	stateEnded       state = iota // the receiver has heard of the end, or of nothing
	stateUndelivered              // a round found the problem, and the receiver has not accepted the alert
	stateOpen
	stateEnding // the end was sent, and it is not known whether the receiver has it
)

func (e entry) state() state {
	switch {
	case e.Open && e.Undelivered:
		return stateEnding
	case e.Open:
		return stateOpen
	case e.Undelivered:
		return stateUndelivered
	}
	return stateEnded
}

func (e entry) alert() Alert {
	return Alert{Identity: e.Identity, Cause: e.Cause, Task: e.Task, Role: e.Role, since: cmp.Or(e.Since, e.At),
		region: e.Region}
}

type record []entry

func (r record) find(id Identity) int {
	return slices.IndexFunc(r, func(e entry) bool { return e.Identity == id })
}

// get returns an ended entry for an alert that the record does not have.
func (r record) get(id Identity) entry {
	if i := r.find(id); i >= 0 {
		return r[i]
	}
	return entry{}
}

// agrees says whether the record says the same of an alert as an entry does. The time counts only for an undelivered
// alert: a reader may have delivered it since, and has to learn that a round has found the problem again.
func (r record) agrees(e entry) bool {
	own := r.get(e.Identity)
	if e.state() == stateUndelivered && own.At.Before(e.At) {
		return false
	}
	return own.state() == e.state() && (e.state() == stateEnded || own.Role == e.Role)
}

func (r record) has(e entry) bool { return r.agrees(e) && r.get(e.Identity).At.Equal(e.At) }

func (r record) hasEnded(a Alert) bool {
	return r.find(a.Identity) >= 0 && r.get(a.Identity).state() == stateEnded
}

func (r record) open() (out []Alert) {
	for _, e := range r {
		if e.Open {
			out = append(out, e.alert())
		}
	}
	return out
}

// undelivered returns the alerts that have not arrived. Those among the present ones have their text, and the
// others say that they are late.
func (r record) undelivered(present []Alert) (out []Alert) {
	for _, a := range present {
		if e := r.get(a.Identity); e.state() == stateUndelivered && find(out, a.Identity) < 0 {
			a.since = e.alert().since
			a.Role = e.Role
			a.region = e.Region
			out = append(out, a)
		}
	}
	for _, e := range r {
		if e.state() == stateUndelivered && find(present, e.Identity) < 0 {
			a := e.alert()
			a.Summary = fmt.Sprintf("%s (%s) was found at %s, and the alert could not be delivered then",
				a.Subject, cmp.Or(a.Cause, a.Name), a.since.UTC().Format(time.RFC3339))
			out = append(out, a)
		}
	}
	return out
}

// supersedes reports whether an entry replaces another one of the same alert. Usually the later one does. But an
// undelivered alert is not settled by an entry about an earlier occurrence of its problem, which a machine may have
// written without reading this one's record.
func (e entry) supersedes(other entry) bool {
	found := e.alert().since
	otherFound := other.alert().since
	switch {
	case e.state() == stateUndelivered && found.After(otherFound):
		return true
	case other.state() == stateUndelivered && otherFound.After(found):
		return false
	}
	return e.At.After(other.At)
}

// merge takes the entry of each alert that counts.
func (r *record) merge(entries ...entry) {
	for _, e := range entries {
		if i := r.find(e.Identity); i < 0 {
			*r = append(*r, e)
		} else if e.supersedes((*r)[i]) {
			(*r)[i] = e
		}
	}
}

// expect notes the alerts of a round before they are sent. Each is undelivered, unless the receiver has it.
func (r *record) expect(present []Alert, now time.Time) {
	for _, a := range present {
		if r.get(a.Identity).state() == stateOpen {
			r.set([]Alert{a}, stateOpen, now) // this round may have a wider role
		} else {
			r.set([]Alert{a}, stateUndelivered, now)
		}
	}
}

// set gives alerts a state. It leaves an entry alone that says so already, so that no copy needs a write.
func (r *record) set(alerts []Alert, to state, now time.Time) {
	for _, a := range alerts {
		e := entry{Identity: a.Identity, Cause: a.Cause, Task: a.Task, Role: a.Role, At: now.UTC(), Since: now.UTC(),
			Open: to == stateOpen || to == stateEnding, Undelivered: to == stateUndelivered || to == stateEnding}
		was := r.get(a.Identity)
		e.Region = a.region
		if was.state() != stateEnded {
			e.Region = was.Region
		}
		beginsAgain := was.state() == stateEnding && to == stateUndelivered
		if was.state() != stateEnded && !beginsAgain {
			e.Since = was.alert().since
			e.Role = wider(was.Role, a.Role)
		}
		if r.agrees(e) {
			continue
		}
		if !e.At.After(was.At) { // another machine's clock is ahead, or this round has set it before
			e.At = was.At.Add(time.Microsecond)
		}
		r.merge(e)
	}
}
