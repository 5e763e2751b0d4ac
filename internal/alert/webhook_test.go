package alert_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"bastide/internal/alert"
	"bastide/internal/alert/alerttest"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/trace"
)

func alertOf(name, subject string, severity problem.Severity, hides ...string) alert.Alert {
	return alert.Alert{Identity: alert.Identity{Name: name, Subject: subject, Severity: severity}, Hides: hides,
		Cause: name, Summary: subject + " is ill", Advice: "run `bastide up x`", Command: "bastide up x"}
}

var (
	node   = alertOf("node-down", "w-1", problem.Warning)
	unread = alertOf("status-unread", "reading", problem.Warning)
	member = alertOf("member-down", "etcd", problem.Warning)
	quorum = alertOf("quorum-lost", "etcd", problem.Critical, "w-1")
)

func found(alerts ...alert.Alert) alert.Round {
	blind := slices.ContainsFunc(alerts, func(a alert.Alert) bool { return a.Identity == unread.Identity })
	return alert.Round{Estate: "staging", Project: "p", At: time.Now(), Alerts: alerts, Sees: func(alert.Alert) bool { return !blind }}
}

// night has rounds, and what a person hears of each.
func night() (rounds []alert.Round, heard [][]string) {
	reworded := node
	reworded.Cause, reworded.Summary = "node-off", "w-1 is off"
	add := func(r alert.Round, lines ...string) {
		rounds = append(rounds, r)
		heard = append(heard, lines)
	}
	add(found())
	add(found(node, node), "firing node-down w-1")
	add(found(reworded))
	add(found(unread), "firing status-unread reading")
	add(found(node, member), "firing member-down etcd", "resolved status-unread reading")
	add(found(quorum), "firing quorum-lost etcd") // it hides the node and the member
	add(found(node, member), "resolved quorum-lost etcd")
	add(found(), "resolved member-down etcd", "resolved node-down w-1")
	add(found())
	return rounds, heard
}

// bucket is a memory that can fail.
type bucket struct {
	texts          map[string][]byte
	down, readOnly bool
	writes         int
}

func (b *bucket) AlertRecord(_ context.Context, name string) ([]byte, error) {
	if b.down {
		return nil, errors.New("the bucket is down")
	}
	return b.texts[name], nil
}

func (b *bucket) KeepAlertRecord(_ context.Context, name string, text []byte) error {
	if b.down || b.readOnly {
		return errors.New("access denied")
	}
	b.texts, b.writes = map[string][]byte{name: text}, b.writes+1
	return nil
}

func hook(url string) []alert.Receiver { return []alert.Receiver{{Kind: alert.Webhook, URL: url}} }

func hears(t *testing.T, r *alerttest.Receiver, want ...string) {
	t.Helper()
	if have := r.Heard(); !slices.Equal(slices.Sorted(slices.Values(have)), slices.Sorted(slices.Values(want))) {
		t.Fatalf("heard %q, want %q", have, want)
	}
}

func TestWebhookHearsOfEachProblemTwice(t *testing.T) {
	for _, how := range []string{"one process", "fresh machines", "a reader's key"} {
		t.Run(how, func(t *testing.T) {
			to := alerttest.Webhook(t)
			sender := &alert.Sender{}
			b := &bucket{readOnly: how != "fresh machines"}
			folder := alert.Folder(t.TempDir())
			memories := map[string][]alert.Memory{"fresh machines": {b}, "a reader's key": {folder, b}}[how]
			rounds, heard := night()
			for i, r := range rounds {
				if how != "one process" {
					sender = &alert.Sender{}
				}
				before := b.writes
				if d := sender.Send(t.Context(), r, hook(to.URL), memories...); d[0].Err != nil {
					t.Fatal(d[0].Err)
				}
				hears(t, to, slices.Concat(heard[:i+1]...)...)
				if heard[i] == nil && b.writes != before {
					t.Errorf("round %d changed nothing, and wrote", i)
				}
			}
		})
	}
}

func TestOutageOfTheBucketLosesNoOpenAlert(t *testing.T) {
	to := alerttest.Webhook(t)
	b := &bucket{}
	folder := alert.Folder(t.TempDir())
	send := func(r alert.Round, m ...alert.Memory) alert.Delivery {
		return new(alert.Sender).Send(t.Context(), r, hook(to.URL), m...)[0]
	}
	send(found(node), b) // on another machine
	b.down = true
	if d := send(found(unread), folder, b); d.Err != nil || len(d.Notes) != 1 || !strings.Contains(d.Notes[0], "the bucket is down") {
		t.Errorf("%+v", d)
	}
	send(found(unread), folder, b)
	b.down = false
	send(found(node), folder, b)
	send(found(), b)
	send(found(), folder, b) // its copy still has the node
	hears(t, to, "firing node-down w-1", "firing status-unread reading", "resolved status-unread reading", "resolved node-down w-1")
}

// A reader cannot correct the bucket, so its own copy has to outvote what an admin's run left there.
func TestReaderOutvotesTheBucket(t *testing.T) {
	to := alerttest.Webhook(t)
	b := &bucket{}
	folder := alert.Folder(t.TempDir())
	admin := func(r alert.Round) {
		b.readOnly = false
		new(alert.Sender).Send(t.Context(), r, hook(to.URL), b)
	}
	reader := func(alerts ...alert.Alert) {
		b.readOnly = true
		for range 3 {
			new(alert.Sender).Send(t.Context(), found(alerts...), hook(to.URL), folder, b)
		}
	}
	const began, ended = "firing node-down w-1", "resolved node-down w-1"
	admin(found(node))
	reader()
	hears(t, to, began, ended)
	reader(node)
	admin(found())
	reader(node)
	hears(t, to, began, ended, began, ended, began)
}

func TestRecordSurvivesClocksAndDamage(t *testing.T) {
	to := alerttest.Webhook(t)
	b := &bucket{}
	send := func(r alert.Round, ahead time.Duration) {
		r.At = r.At.Add(ahead)
		new(alert.Sender).Send(t.Context(), r, hook(to.URL), b)
	}
	send(found(node), time.Hour)
	send(found(), 0)
	send(found(), 0)
	send(found(member), 40*24*time.Hour)
	for name, text := range b.texts {
		if strings.Contains(string(text), "w-1") || strings.Contains(string(text), "is ill") {
			t.Errorf("the record has an old end, or a text: %s", text)
		}
		b.texts[name] = text[:9]
	}
	send(found(member), 0)
	send(found(member), 0)
	hears(t, to, "firing node-down w-1", "resolved node-down w-1", "firing member-down etcd", "firing member-down etcd")
}

func TestFailedDeliveryIsRepeated(t *testing.T) {
	to := alerttest.Webhook(t)
	b := &bucket{}
	var down atomic.Bool
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); down.Load() || user != "ada" || password != "p@ss" {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		to.ServeHTTP(w, r)
	}))
	defer front.Close()
	for i, r := range []alert.Round{found(node), found(node), found(), found()} {
		down.Store(i%2 == 0)
		d := hurried().Send(t.Context(), r, hook(strings.Replace(front.URL, "//", "//ada:p%40ss@", 1)), b)
		if (d[0].Err != nil) != down.Load() {
			t.Errorf("round %d: %v", i, d[0].Err)
		}
	}
	hears(t, to, "firing node-down w-1", "resolved node-down w-1")
}

func TestMessage(t *testing.T) {
	to := alerttest.Webhook(t)
	loud := quorum
	loud.Summary = "<!channel> @here"
	all := []alert.Alert{node, loud}
	for i := range 10 {
		all = append(all, alertOf("differs-from-file", fmt.Sprint("step ", i), problem.Info))
	}
	new(alert.Sender).Send(t.Context(), found(all...), hook(to.URL))
	m := to.Messages()[0]
	const first = "[critical] staging: < !channel> @ here; run `bastide up x`\n[warning] staging: w-1 is ill; run `bastide up x`\n"
	if !strings.HasPrefix(m.Text, first) || !strings.HasSuffix(m.Text, "\nand 4 more") || len(m.Alerts) != 12 || m.Status != "firing" {
		t.Errorf("%d alerts, %s:\n%s", len(m.Alerts), m.Status, m.Text)
	}
	a := m.Alerts[1].Annotations
	if a["cause"] != "node-down" || a["command"] != "bastide up x" || m.CommonLabels["estate"] != "staging" || m.CommonLabels["severity"] != "" {
		t.Errorf("%v, %v", a, m.CommonLabels)
	}
}

func TestAnAlertLinksToItsEntryInTheManual(t *testing.T) {
	to := alerttest.Webhook(t)
	off := alertOf(problem.NodeDownAlert, "web-1", problem.Warning)
	off.Cause = problem.NodeOff.String()
	hurried().Send(t.Context(), found(off), []alert.Receiver{{Kind: alert.Webhook, URL: to.URL}})
	a := to.Messages()[0].Alerts[0].Annotations
	if !strings.HasSuffix(a["runbook"], "docs/problems.md#node-off") {
		t.Errorf("the annotations are %v", a)
	}
	if link, has := a["runbook_url"]; has && !strings.HasPrefix(link, "http") {
		t.Errorf("runbook_url is %q, which is no web address", link)
	}
}

func TestErrorsNameNoAddress(t *testing.T) {
	elsewhere := alerttest.Webhook(t)
	mux := http.NewServeMux()
	mux.Handle("/moved/", http.RedirectHandler(elsewhere.URL, http.StatusTemporaryRedirect))
	mux.HandleFunc("/echo/", func(w http.ResponseWriter, r *http.Request) { http.Error(w, r.URL.String(), http.StatusNotFound) })
	plain := httptest.NewServer(mux)
	untrusted := httptest.NewTLSServer(mux)
	closed := httptest.NewServer(mux)
	defer plain.Close()
	defer untrusted.Close()
	closed.Close()
	for address, want := range map[string]string{
		plain.URL + "/moved": "follows no redirect", plain.URL + "/echo": "404 Not Found", untrusted.URL: "its certificate",
		closed.URL: "connection refused",
		strings.Replace(plain.URL, "http", "https", 1): "not HTTPS", plain.URL + "/%zz": "not valid",
	} {
		for _, kind := range []string{alert.Alertmanager, alert.Webhook, alert.Heartbeat} {
			said := ""
			ctx := trace.With(t.Context(), func(line string) { said += line })
			d := hurried().Send(ctx, found(node), []alert.Receiver{{Kind: kind, URL: address + "/t0ken?k=t0ken"}})
			if said += fmt.Sprint(d[0].Err); !strings.Contains(said, want) || strings.Contains(said, "t0ken") || strings.Contains(said, "127.0.0.1") {
				t.Errorf("%s, want %q: %s", kind, want, said)
			}
		}
	}
	hears(t, elsewhere)
}

func TestSlowReceiverStopsNoOther(t *testing.T) {
	told := make(chan struct{})
	mux := http.NewServeMux()
	mux.HandleFunc("GET /api/v2/alerts", func(w http.ResponseWriter, r *http.Request) {
		<-told // only if the others do not wait for this one
		for r.Context().Err() == nil {
			_, _ = w.Write(make([]byte, 1<<16))
		}
	})
	mux.HandleFunc("POST /api/v2/alerts", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("/endless", func(w http.ResponseWriter, r *http.Request) {
		close(told)
		for r.Context().Err() == nil {
			_, _ = w.Write(make([]byte, 1<<16))
		}
	})
	mux.HandleFunc("/silent", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	server := httptest.NewServer(mux)
	defer server.Close()
	d := (&alert.Sender{Patience: time.Hour}).Send(t.Context(), found(node),
		append([]alert.Receiver{{Kind: alert.Alertmanager, URL: server.URL}}, hook(server.URL+"/endless")...))
	if !strings.Contains(fmt.Sprint(d[0].Err), "not that of an Alertmanager") || d[1].Err != nil {
		t.Errorf("%+v", d)
	}
	d = (&alert.Sender{Patience: time.Millisecond, Sleep: hurried().Sleep}).Send(t.Context(), found(),
		[]alert.Receiver{{Kind: alert.Heartbeat, URL: server.URL + "/silent"}})
	if !strings.Contains(fmt.Sprint(d[0].Err), "did not answer within 1ms") {
		t.Errorf("%+v", d)
	}
}
