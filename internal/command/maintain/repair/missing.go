package repair

import (
	"context"
	"time"

	"bastide/internal/command/maintain/round"
	"bastide/internal/operation"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// Missing is when a round first found a server silent and without a Node. The time of its death went with the Node.
type Missing struct {
	Server string    `json:"server"`
	Since  time.Time `json:"since"`
}

// kindRecord is the step for a change that only a Record gets. No graph has it.
const kindRecord blueprint.Kind = "repair-record"

// withRecordedOutage lets the record stand in for a Node that was deleted.
func (n Node) withRecordedOutage() Node {
	if m := n.Record.Missing; n.UID == "" && !n.Answers && n.Server != "" && m.Server == n.Server {
		n.Kubelet = Silent
		n.Since = m.Since
	}
	return n
}

func (s *step) noteMissing(ctx context.Context) error {
	return operation.Run(ctx, s.Env, s.User, s.Look,
		func(ctx context.Context, v *session.Survey) (*operation.Proposal, error) {
			w, d, err := s.decideAgain(ctx, v, NoteMissing)
			if err != nil {
				return nil, err
			}
			record := d.Node.Record
			record.Missing = Missing{Server: d.Node.Server, Since: w.Now}
			return s.Propose(kindRecord, s.node, "note that "+s.node+" is missing", func(ctx context.Context) error {
				return record.write(ctx, v.Cluster, s.node)
			}), nil
		})
}

// noteReturns ends the recorded outages of the workers that are back, so that their next ones count from the start.
func noteReturns(ctx context.Context, r *round.Round, records map[string]Record) error {
	for _, n := range r.Status.Survey.Estate.Nodes() {
		seen := r.Status.Survey.Cluster.Vitals(n.Name)
		if records[n.Name].Missing.Server == "" || (seen.Node == nil && !seen.Answers) {
			continue
		}
		s := &step{Round: r, node: n.Name}
		if _, err := r.Act(ctx, round.Reboot, "note that "+n.Name+" is back", s.noteReturn); err != nil {
			return err
		}
	}
	return nil
}

func (s *step) noteReturn(ctx context.Context) error {
	return operation.Run(ctx, s.Env, s.User, s.Look,
		func(ctx context.Context, v *session.Survey) (*operation.Proposal, error) {
			api, err := v.Cluster.Reach.Kubernetes()
			if err != nil {
				return nil, err
			}
			defer api.Close()
			records, err := readRecords(ctx, api)
			if err != nil {
				return nil, err
			}
			record := records[s.node]
			record.Missing = Missing{}
			return s.Propose(kindRecord, s.node, "note that "+s.node+" is back", func(ctx context.Context) error {
				return record.write(ctx, v.Cluster, s.node)
			}), nil
		})
}
