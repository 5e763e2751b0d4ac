package rehearsal

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// Inbox is the webhook and the heartbeat of a rehearsal, in place of the user's.
type Inbox struct {
	url    string
	server *http.Server

	mu     sync.Mutex
	alerts []Alert
	beats  int
}

// Alert is the begin or the end of a problem, as it arrived.
type Alert struct {
	Status   string `json:"status"` // firing or resolved
	Name     string `json:"name"`
	Subject  string `json:"subject"`
	Severity string `json:"severity"`
	Summary  string `json:"summary"`
	Command  string `json:"command,omitempty"`
}

const (
	firing   = "firing"
	resolved = "resolved"
)

func openInbox() (*Inbox, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	in := &Inbox{url: "http://" + l.Addr().String()}
	routes := http.NewServeMux()
	routes.HandleFunc("POST /alerts", in.receive)
	routes.HandleFunc("/heartbeat", func(http.ResponseWriter, *http.Request) {
		in.mu.Lock()
		defer in.mu.Unlock()
		in.beats++
	})
	in.server = &http.Server{Handler: routes, ReadHeaderTimeout: time.Minute}
	go func() { _ = in.server.Serve(l) }() // until close
	return in, nil
}

// receivers are the fields of maintenance.alerts that lead to the inbox.
func (in *Inbox) receivers() map[string]string {
	return map[string]string{"webhook": in.url + "/alerts", "heartbeat": in.url + "/heartbeat"}
}

func (in *Inbox) close() {
	if in != nil {
		_ = in.server.Close()
	}
}

// receive reads what Alertmanager would send to a webhook.
func (in *Inbox) receive(w http.ResponseWriter, r *http.Request) {
	var message struct {
		Alerts []struct {
			Status              string
			Labels, Annotations map[string]string
		}
	}
	if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, a := range message.Alerts {
		in.alerts = append(in.alerts, Alert{
			Status:   a.Status,
			Name:     a.Labels["alertname"],
			Subject:  a.Labels["subject"],
			Severity: a.Labels["severity"],
			Summary:  a.Annotations["summary"],
			Command:  a.Annotations["command"],
		})
	}
}

// Heard returns the alerts in the order of their arrival, and the number of heartbeats.
func (in *Inbox) Heard() (alerts []Alert, heartbeats int) {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.Clone(in.alerts), in.beats
}

// firstFiring finds the first alert that fired about a subject, and whose name has a prefix. An empty subject matches
// all.
func (in *Inbox) firstFiring(prefix, subject string) (Alert, bool) {
	alerts, _ := in.Heard()
	for _, a := range alerts {
		if a.Status == firing && strings.HasPrefix(a.Name, prefix) && (subject == "" || a.Subject == subject) {
			return a, true
		}
	}
	return Alert{}, false
}

// checkPairs fails unless the alert of each problem fired once and was resolved once. It skips alerts of the severity
// info, which report news and are never resolved.
func checkPairs(alerts []Alert) (problems int, err error) {
	statuses := map[string]string{}
	for _, a := range alerts {
		if a.Severity != "info" {
			statuses[a.Name+" of "+a.Subject] += " " + a.Status
		}
	}
	for name, sequence := range statuses {
		if sequence != " firing resolved" {
			err = errors.Join(err, fmt.Errorf("%s was:%s", name, sequence))
		}
	}
	return len(statuses), err
}
