package rehearsal

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/sim/api"
	"bastide/internal/sim/fault"
)

// Rules describes the region's fault script, and how often each of its rules has acted.
func (p *Play) Rules(ctx context.Context) ([]string, error) {
	var page struct {
		Script struct {
			HTTP, RPC, Events, Permissions []json.RawMessage
			Store, Factory                 json.RawMessage
		}
		HTTP, RPC, Events, Permissions []fault.Hits
	}
	if err := p.Page(ctx, "/sim/faults", &page); err != nil {
		return nil, err
	}
	var out []string
	s, hits := page.Script, slices.Concat(page.HTTP, page.RPC, page.Events, page.Permissions)
	for i, rule := range slices.Concat(s.HTTP, s.RPC, s.Events, s.Permissions) {
		out = append(out, fmt.Sprintf("%s acted %d ×", oneLine(rule), hits[i].Acted))
	}
	if s.Store != nil {
		out = append(out, "store: "+oneLine(s.Store))
	}
	if s.Factory != nil {
		out = append(out, "factory: "+oneLine(s.Factory))
	}
	return out, nil
}

// oneLine writes a rule much as a script does.
func oneLine(rule json.RawMessage) string {
	compact, _ := json.Marshal(rule) // it was decoded, so it is valid
	return strings.NewReplacer(`":`, ": ", `,"`, ", ", `"`, "", `\u003c`, "<", `\u003e`, ">", `\u0026`, "&").Replace(string(compact))
}

// Hit is a call that met a fault.
type Hit struct {
	At         time.Time
	What, Then string
}

// mostHits limits the list: one rule can hit every call.
const mostHits = 300

// Hits reads in the region's log which calls met a fault, and what followed.
func (p *Play) Hits(ctx context.Context) ([]Hit, error) {
	var log []api.Request
	err := p.Page(ctx, "/sim/requests", &log)
	return hitsIn(log), err
}

func hitsIn(log []api.Request) (out []Hit) {
	for i, call := range log {
		if call.Fault == "" {
			continue
		}
		if len(out) == mostHits {
			return append(out, Hit{At: call.Time, What: fmt.Sprintf("more calls met faults; only the first %d are listed", mostHits)})
		}
		h := Hit{call.Time, fmt.Sprintf("%s %s: %s", call.Method, call.Path, call.Fault), "no later call to this path succeeded"}
		for _, next := range log[i+1:] {
			if next.Fault == "" && next.Method == call.Method && next.Path == call.Path {
				answer := next.Code
				if answer == "" {
					answer = fmt.Sprint(next.Status)
				}
				h.Then = fmt.Sprintf("%s later, a call of this path got %s", next.Time.Sub(call.Time).Round(time.Millisecond), answer)
				break
			}
		}
		out = append(out, h)
	}
	return out
}
