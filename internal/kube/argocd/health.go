package argocd

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

// grace is how long an error or bad health may last. It is longer than the three minutes after which Argo CD compares
// again, so one failed comparison is no trouble.
const grace = 5 * time.Minute

// TroubleKind says what is wrong with an Application.
type TroubleKind string

const (
	CannotSync TroubleKind = "cannot sync"  // it has an error, for example a wrong path or a refused login
	GaveUp     TroubleKind = "has given up" // its sync has failed, and Argo CD does not try this commit again
	Degraded   TroubleKind = "is degraded"  // one of its objects does not work
)

// Trouble is a state of an Application that needs a person. The zero value is none.
type Trouble struct {
	Kind     TroubleKind
	Sentence string // it names the Application, and has Argo CD's reason in one line, without passwords
}

// IsZero says that there is no trouble.
func (t Trouble) IsZero() bool { return t.Kind == "" }

// Trouble is the first state that has lasted. A rollout, a retry, a pause and an empty status are none.
func (a Application) Trouble(now time.Time) Trouble {
	for _, s := range a.symptoms() {
		if now.Sub(s.since) >= grace {
			return s.Trouble
		}
	}
	return Trouble{}
}

// Doubt is a sentence about a state that may end by itself or become trouble. It is empty if there is none.
func (a Application) Doubt(now time.Time) string {
	for _, s := range a.symptoms() {
		if now.Sub(s.since) < grace {
			return s.Sentence + "; that is a problem if it lasts for five minutes"
		}
	}
	if last := a.Status.OperationState; a.Syncing() && last.RetryCount > 0 {
		return a.sentence("tries its sync again", last.Message)
	}
	return ""
}

// symptom is trouble if it lasts. With a zero time, it counts at once.
type symptom struct {
	Trouble
	since time.Time
}

func (a Application) symptoms() (all []symptom) {
	add := func(kind TroubleKind, why string, since time.Time) {
		all = append(all, symptom{Trouble{kind, a.sentence(string(kind), why)}, since})
	}
	last := a.Status.OperationState
	gaveUp := a.gaveUp()
	for _, c := range a.Status.Conditions {
		// A SyncError repeats the failed sync, and stays until the next comparison.
		outdated := c.Type == "SyncError" && (gaveUp || a.Syncing() || !a.Automated())
		if c.IsError() && !outdated {
			add(CannotSync, c.Message, a.errorSince(c))
		}
	}
	if gaveUp {
		add(GaveUp, last.Message, time.Time{})
	}
	if health := a.Status.Health; health.Status == "Degraded" {
		since := health.LastTransitionTime.Time
		if a.Syncing() && last.StartedAt.After(since) { // this sync may be the cure
			since = last.StartedAt.Time
		}
		add(Degraded, health.Message, since)
	}
	return all
}

// errorSince is when the grace of an error began. Argo CD renews the time of a condition whenever its message changes,
// and an error of the repository can have another port or folder in each message. But Argo CD itself hides such an
// error for three minutes, unless a refresh was requested or the source is new. So only a new Application gets more.
func (a Application) errorSince(c Condition) time.Time {
	if strings.HasPrefix(c.Message, "Failed to load target state") && a.CreationTimestamp.Before(&c.LastTransitionTime) {
		return a.CreationTimestamp.Time
	}
	return c.LastTransitionTime.Time
}

// gaveUp says that the last sync has failed, and that there is still work for one. The record of a failed sync stays
// after a cure that needed no sync, such as a reverted commit.
func (a Application) gaveUp() bool {
	phase := a.Status.OperationState.Phase
	if !a.Automated() || a.Syncing() || (phase != "Failed" && phase != "Error") || a.Status.Sync.Status != "OutOfSync" {
		return false
	}
	resources := a.Status.Resources
	return len(resources) == 0 || a.Spec.SyncPolicy.Automated.Prune ||
		slices.ContainsFunc(resources, func(r Resource) bool { return r.Status != "Synced" && !r.RequiresPruning })
}

func (a Application) sentence(state, message string) string {
	text := "the Application " + a.ID() + " " + state
	if why := Printable(message); why != "" {
		return text + ": " + why
	}
	return text
}

// IsError says that the condition is more than a warning.
func (c Condition) IsError() bool { return strings.HasSuffix(c.Type, "Error") }

var (
	loginInURL = regexp.MustCompile(`://(?:[^\s/:]*:[^\s"]*|[^\s/]+)@`) // a token can stand in the place of the user
	queryInURL = regexp.MustCompile(`(://[^\s?"]+\?)[^\s"]+`)
	blanks     = regexp.MustCompile(`[\s\p{Cc}]+`)
)

// Printable is a message of Argo CD in one line, without the logins and queries of its URLs. Of a long message it keeps
// the beginning and the end, where the reason is.
func Printable(message string) string {
	message = loginInURL.ReplaceAllString(message, "://***@")
	message = queryInURL.ReplaceAllString(message, "${1}***")
	message = strings.TrimSuffix(strings.TrimSpace(blanks.ReplaceAllString(message, " ")), ".")
	const kept = 30 // whole words, so that a secret of the estate is still found and masked
	if words := strings.Fields(message); len(words) > 2*kept {
		return strings.Join(words[:kept], " ") + " ... " + strings.Join(words[len(words)-kept:], " ")
	}
	return message
}
