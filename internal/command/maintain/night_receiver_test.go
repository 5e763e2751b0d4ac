package maintain

import (
	"encoding/json"
	"net/http"
	"time"

	"bastide/internal/alert"
)

// mood is how a receiver treats the calls of one round.
type mood int

const (
	willing    mood = iota
	busyOnce        // the first call gets 429
	down            // each call gets 503
	revoked         // each call gets 404
	mute            // it takes each message, and its answer is lost
	killsFirst      // the round is killed at its first call
	killsAfter      // the round is killed when its first message was taken
)

// inbox is a webhook or an Alertmanager, with what a person has heard from it.
type inbox struct {
	*night
	kind   string
	mood   mood
	called bool

	open map[string]alert.Item
	// missing are the problems that a round has seen, and of which the person has not heard. The value says that an
	// admin's round saw it, so that the bucket can tell every watcher.
	missing map[string]bool
	// endedByReader are the alerts whose end a reader has sent since an admin last saw them end. A reader cannot write
	// the bucket, so an admin's round does not know that a problem which returns is a new one.
	endedByReader map[string]bool
}

func (in *inbox) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	first := !in.called
	in.called = true
	w.Header().Set("Date", in.now.Format(http.TimeFormat))
	switch {
	case in.mood == killsFirst:
		in.kill()
		w.WriteHeader(http.StatusServiceUnavailable)
	case in.mood == down:
		w.WriteHeader(http.StatusServiceUnavailable)
	case in.mood == revoked:
		w.WriteHeader(http.StatusNotFound)
	case in.mood == busyOnce && first:
		w.WriteHeader(http.StatusTooManyRequests)
	case r.Method == http.MethodGet:
		items := []alert.Item{}
		for _, it := range in.open {
			items = append(items, it)
		}
		in.check(json.NewEncoder(w).Encode(items))
	default:
		in.take(r)
		if in.mood == killsAfter {
			in.kill()
		}
		if in.mood == mute || in.mood == killsAfter {
			w.WriteHeader(http.StatusGatewayTimeout)
		}
	}
}

// groupInterval is how long Alertmanager may hold back an alert. It drops one that has ended by then.
const groupInterval = 5 * time.Minute

func (in *inbox) take(r *http.Request) {
	var m alert.Message
	if in.kind == alert.Webhook {
		in.check(json.NewDecoder(r.Body).Decode(&m))
	} else {
		in.check(json.NewDecoder(r.Body).Decode(&m.Alerts))
	}
	for _, it := range m.Alerts {
		name := it.Labels["severity"] + " " + it.Labels["alertname"] + " " + it.Labels["subject"]
		firing := it.Status == "firing" || (in.kind == alert.Alertmanager && it.EndsAt.After(in.now.Add(groupInterval)))
		in.log("the %s got %s; firing: %t", in.kind, name, firing)
		if _, lasts := in.problems("")[name]; lasts && (!firing || it.Annotations["ended"] != "") {
			in.fail("the %s was told that %s has ended, and it has not", in.kind, name)
		}
		if firing && !in.existed[name] {
			in.fail("the %s was told of %s, which no round should have found", in.kind, name)
		}
		if firing {
			in.open[name] = it
			delete(in.missing, name)
			continue
		}
		delete(in.open, name)
		in.endedByReader[name] = in.role == alert.Reader
	}
}

// expect notes what the present round can see.
func (in *inbox) expect() {
	for name, visible := range in.problems(in.role) {
		if !visible {
			continue
		}
		in.existed[name] = true
		_, heard := in.open[name]
		admin := in.role == alert.Admin
		// Alertmanager tells the admin's round of that end, unless the round is killed before it hears the answer.
		unaware := admin && in.endedByReader[name] && (in.kind == alert.Webhook || in.mood >= killsFirst)
		if !heard && !unaware {
			in.missing[name] = in.missing[name] || admin
		}
	}
}

// expire ends the alerts of Alertmanager whose time is over.
func (in *inbox) expire() {
	for name, it := range in.open {
		if in.kind == alert.Alertmanager && !it.EndsAt.After(in.now) {
			delete(in.open, name)
		}
	}
}
