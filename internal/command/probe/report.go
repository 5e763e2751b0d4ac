package probe

import (
	"cmp"
	"errors"
	"net/netip"
	"regexp"
	"strings"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
)

// Report has the answers of a probe. It has no secret, and nothing that identifies the account.
type Report struct {
	Version string   `json:"version"` // of bastide; the caller sets it
	Region  string   `json:"region"`
	Zone    string   `json:"zone"`
	Talos   string   `json:"talos"`
	Network string   `json:"network"`
	Results []Result `json:"results"`
	NotRun  []Offer  `json:"notRun"`
	Clean   bool     `json:"clean"` // Scaleway lists no resource of the probe any more
}

// Answer says whether a belief is right.
type Answer string

// An experiment that could not ask answers Unknown.
const (
	Holds   Answer = "holds"
	Wrong   Answer = "wrong"
	Unknown Answer = "unknown"
)

// Result is the result of one experiment.
type Result struct {
	Name    string `json:"name"`
	Set     Set    `json:"set"`
	Belief  string `json:"belief"`
	Answer  Answer `json:"answer"`
	Seen    string `json:"seen"`    // what happened, or why the experiment could not ask
	Meaning string `json:"meaning"` // for the file
	Blocks  bool   `json:"blocks"`  // the belief is wrong, and the file relies on it
	Needed  bool   `json:"needed"`  // the file relies on the belief
}

// event is how the progress shows the end of an experiment. Only one whose belief holds counts as finished.
func (r Result) event(begun time.Time) run.Event {
	e := run.Event{Step: blueprint.Step{ID: r.Name}, Phase: run.Finished, At: time.Now(), Took: time.Since(begun)}
	switch {
	case r.Blocks:
		e.Phase = run.Broke
		e.Err = errors.New(r.Seen)
	case r.Answer == Wrong:
		e.Phase = run.Skipped
		e.Err = inconclusiveError("this test failed, which does not affect your estate")
	case r.Answer == Unknown && r.Needed:
		e.Phase = run.Skipped
		e.Err = inconclusiveError("this test was inconclusive; the summary says why")
	case r.Answer == Unknown:
		e.Phase = run.Skipped
		e.Err = inconclusiveError("this test was inconclusive, which does not affect your estate")
	}
	return e
}

func (l *lab) result(x Experiment, a answer, err error) Result {
	r := Result{Name: x.Name, Set: x.Set, Belief: x.Belief, Answer: Wrong, Seen: a.seen,
		Meaning: cmp.Or(a.otherwise, x.otherwise), Needed: x.neededBy(l.file)}
	switch {
	case err != nil:
		r.Answer = Unknown
		r.Seen = reason(err)
		r.Meaning = "still open; if it is wrong, " + x.otherwise
	case a.holds:
		r.Answer, r.Meaning = Holds, "nothing to do"
	default:
		r.Blocks = r.Needed || a.blocks
	}
	if x.relies != nil && !r.Needed {
		r.Meaning = "nothing: the file does not rely on it"
	}
	r.Seen = l.anonymize(r.Seen)
	return r
}

// reason is the text of an error without its advice, because that advice is meant for a run of up.
func reason(err error) string {
	if explained, ok := errors.AsType[*outcome.Error](err); ok {
		return explained.Summary()
	}
	return strings.TrimPrefix(err.Error(), "scaleway-sdk-go: ")
}

// identifiers match what Scaleway's messages may say of an account.
var identifiers = []struct {
	form *regexp.Regexp
	by   string
}{
	{regexp.MustCompile(`(?i)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`), "ID"},
	{regexp.MustCompile(`SCW[0-9A-Z]{17}`), "KEY"},
	{regexp.MustCompile(`[\w.+-]+@[\w-]+(\.[\w-]+)+`), "EMAIL"},
	{regexp.MustCompile(`(?i)\b([0-9a-f]{2}:){5}[0-9a-f]{2}\b`), "MAC"},
	{regexp.MustCompile(`\b\d{1,3}(\.\d{1,3}){3}\b`), "ADDRESS"},
}

// perhapsIPv6 also matches times of day.
var perhapsIPv6 = regexp.MustCompile(`(?i)[0-9a-f]*(:[0-9a-f]*){2,}`)

// anonymize removes names, IDs and addresses from a text, and makes it one line.
func (l *lab) anonymize(text string) string {
	names := []string{bucket(l.file), "BUCKET", l.file.BucketName(), "BUCKET", Name(l.file.Name), "PROBE",
		l.private.estate.PodNamespace(), "NAMESPACE"}
	if l.file.DNS != nil && l.file.DNS.Zone != "" {
		names = append(names, l.file.DNS.Zone, "ZONE")
	}
	for _, secret := range l.file.KeySecrets() {
		names = append(names, secret, "SECRET")
	}
	text = strings.NewReplacer(names...).Replace(text)
	for _, id := range identifiers {
		text = id.form.ReplaceAllString(text, id.by)
	}
	text = perhapsIPv6.ReplaceAllStringFunc(text, func(word string) string {
		if _, err := netip.ParseAddr(strings.TrimSuffix(word, ":")); err != nil && !strings.HasSuffix(word, "::") {
			return word
		}
		return "ADDRESS"
	})
	return cmp.Or(strings.Join(strings.Fields(text), " "), "no reason was given")
}
