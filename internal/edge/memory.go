package edge

import (
	"context"
	"encoding/json"
	"maps"
	"time"

	"k8s.io/apimachinery/pkg/types"
)

// Memory keeps small records outside the cluster, so that they outlast a restore. It needs no lock.
type Memory interface {
	// AlertRecord returns nil if there is none.
	AlertRecord(ctx context.Context, name string) ([]byte, error)
	KeepAlertRecord(ctx context.Context, name string, text []byte) error
}

const (
	servedRecordName = "served-hosts.json"
	forMemory        = 10 * time.Second
)

// servedRecord lists the hosts that were served. Of two runs that write it at once, one wins, and the next check adds
// what the other one saw.
type servedRecord struct {
	Gateway types.UID         `json:"gateway"` // a new edge has served nothing
	Hosts   map[string]string `json:"hosts"`   // the path that answered; empty if only the objects were seen working
	FromPod bool              `json:"fromPod"` // the maintain pod has reached the edge

	// Failing has the hosts of which only a request shows that they are down. A run that cannot ask ends no such alert.
	Failing map[string]bool `json:"failing,omitempty"`

	// Pointed has the external hosts with their own Issuer whose DNS has led to the edge. For other hosts, the
	// certificate shows that.
	Pointed map[string]bool `json:"pointed,omitempty"`
}

// readServed reads the record. A damaged one counts as none.
func readServed(ctx context.Context, memory Memory) (record servedRecord, err error) {
	if memory == nil {
		return record, nil
	}
	ctx, cancel := context.WithTimeout(ctx, forMemory)
	defer cancel()

	text, err := memory.AlertRecord(ctx, servedRecordName)
	if json.Unmarshal(text, &record) != nil {
		record = servedRecord{}
	}
	return record, err
}

// current returns a copy without the hosts that the edge no longer has. It goes by the Gateway and not by the file,
// so that an old checkout forgets nothing.
func (s servedRecord) current(routing *Routing) servedRecord {
	now := servedRecord{Gateway: routing.gateway().UID, Hosts: map[string]string{}, Failing: map[string]bool{},
		Pointed: map[string]bool{}}
	if routing.lostGateway() {
		maps.Copy(now.Hosts, s.Hosts)
	}
	if s.Gateway != now.Gateway {
		return now
	}

	now.FromPod = s.FromPod
	maps.Copy(now.Pointed, s.Pointed)
	for host, path := range s.Hosts {
		if _, exists := routing.listener(host); exists {
			now.Hosts[host] = path
		}
	}
	for host := range s.Failing {
		if _, exists := routing.listener(host); exists {
			now.Failing[host] = true
		}
	}
	return now
}

// write stores the record if it differs from the stored one.
func (s servedRecord) write(ctx context.Context, memory Memory, stored servedRecord) error {
	sameEdge := s.Gateway == stored.Gateway || len(s.Hosts)+len(s.Pointed) == 0
	sameHosts := maps.Equal(s.Hosts, stored.Hosts) && maps.Equal(s.Failing, stored.Failing) &&
		maps.Equal(s.Pointed, stored.Pointed)
	unchanged := sameEdge && sameHosts && s.FromPod == stored.FromPod
	if memory == nil || s.Gateway == "" || unchanged {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, forMemory)
	defer cancel()

	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return memory.KeepAlertRecord(ctx, servedRecordName, append(text, '\n'))
}
