package alert

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"bastide/internal/outcome/problem"
)

// Message is what a webhook gets: the body of Alertmanager's own webhooks, with a text for chats.
type Message struct {
	Text string `json:"text"`

	Version           string            `json:"version"`
	Receiver          string            `json:"receiver"`
	Status            string            `json:"status"`
	GroupKey          string            `json:"groupKey"`
	GroupLabels       map[string]string `json:"groupLabels"`
	CommonLabels      map[string]string `json:"commonLabels"`
	CommonAnnotations map[string]string `json:"commonAnnotations"`
	Alerts            []Item            `json:"alerts"`
}

const (
	firing   = "firing"
	resolved = "resolved"
)

// toWebhook sends one message for all that began, and one for all that ended. It records a delivery afterwards, so
// a kill in between repeats a message, and loses none.
func (s *Sender) toWebhook(ctx context.Context, to receiver, r Round, memories []Memory) (notes []string, err error) {
	// Another webhook has been told nothing. A new password is not another webhook. Another chat is, because
	// Teams accepts messages that it cannot show.
	l := &s.webhook
	l.load(ctx, to, digest(r.account(), r.Estate, to.url.Host, to.url.RequestURI()+string(to.chat))+".json", memories)
	l.record.expect(r.Alerts, r.At)
	l.save(ctx, r.At)
	err = tellWebhook(ctx, to, r, l)
	return l.save(ctx, r.At), err
}

func tellWebhook(ctx context.Context, to receiver, r Round, l *sharedRecord) error {
	told := &l.record
	if began := told.undelivered(r.Alerts); len(began) > 0 {
		if err := r.tell(ctx, to, sourceRound, firing, began); err != nil {
			return err
		}
		told.set(began, stateOpen, r.At)
	}
	// These include the alerts that have just arrived late.
	if _, _, ended := r.compare(told.open()); len(ended) > 0 {
		told.set(ended, stateEnding, r.At) // if the answer is lost and the problem returns, it has to be sent again
		l.save(ctx, r.At)
		if err := r.tell(ctx, to, sourceRound, resolved, ended); err != nil {
			return err
		}
		told.set(ended, stateEnded, r.At)
	}
	return nil
}

func digest(parts ...string) string {
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(parts, "\n"))))
}

// Chats refuse or cut long texts. The list in a message is always whole.
const maxLines, maxLine = 8, 480

func (r Round) message(source, status string, all []Alert) Message {
	m := Message{Version: "4", Receiver: source, Status: status, GroupKey: r.account() + "/" + r.Estate,
		GroupLabels: r.labels(source)}
	for i, a := range worstFirst(all) {
		it := r.item(source, a, time.Time{})
		it.Status = status
		it.Fingerprint = digest(r.account()+a.region, r.Estate, a.Name, a.Subject, string(a.Severity))
		if status == resolved {
			it.EndsAt = r.At.UTC()
			it.Annotations["summary"] = a.title()
		}
		if i == 0 {
			m.CommonLabels = maps.Clone(it.Labels)
			m.CommonAnnotations = maps.Clone(it.Annotations)
		}
		maps.DeleteFunc(m.CommonLabels, func(name, value string) bool { return it.Labels[name] != value })
		maps.DeleteFunc(m.CommonAnnotations, func(name, value string) bool { return it.Annotations[name] != value })
		m.Alerts = append(m.Alerts, it)
	}
	lines := r.lines(status, all)
	if len(lines) > maxLines {
		lines = append(lines[:maxLines], more(len(lines)-maxLines))
	}
	m.Text = withoutMentions(strings.Join(lines, "\n"))
	return m
}

func worstFirst(all []Alert) []Alert {
	all = slices.Clone(all)
	slices.SortStableFunc(all, func(a, b Alert) int {
		return slices.Index(problem.Severities, b.Severity) - slices.Index(problem.Severities, a.Severity)
	})
	return all
}

func (a Alert) title() string { return fmt.Sprintf("%s (%s)", a.Subject, cmp.Or(a.Cause, a.Name)) }

// lines has a text for each alert, the worst first.
func (r Round) lines(status string, all []Alert) (lines []string) {
	for _, a := range worstFirst(all) {
		line := fmt.Sprintf("[%s] %s: %s", a.Severity, r.Estate, cut(a.Summary))
		if a.Advice != "" {
			line += "; " + a.Advice
		}
		if status == resolved {
			line = fmt.Sprintf("[resolved] %s: %s", r.Estate, a.title())
		}
		if r.Simulated {
			line += " (simulated)"
		}
		lines = append(lines, line)
	}
	return lines
}

func withoutMentions(text string) string { return mention.ReplaceAllString(text, "$1$3 $2$4") }

// mention finds what makes a chat call people. Texts can come from objects in the cluster.
var mention = regexp.MustCompile(`(<)([!@#])|(@)((?i:all|channel|everyone|here)\b)`)

func cut(text string) string {
	if r := []rune(text); len(r) > maxLine {
		const end = maxLine / 4 // it names the worst consequence
		return string(r[:maxLine-end]) + "…" + string(r[len(r)-end:])
	}
	return text
}
