package etcd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/quorum"
	"bastide/internal/talos/reach"
)

// alarm is one alarm of etcd. Its member is 0 if etcd cannot tell whose data is corrupt.
type alarm struct {
	member uint64
	name   string
}

// alarmText is an alarm among the errors of a status. Every member lists those of the whole cluster
// there, also without a leader. The number of spaces differs between builds of etcd.
var alarmText = regexp.MustCompile(`^(?:memberID:\s*(\d+)\s+)?alarm:\s*(\w+)\s*$`)

// splitAlarms separates the alarms in a status from its errors.
func splitAlarms(texts []string) (errs []string, alarms []alarm) {
	for _, text := range texts {
		found := alarmText.FindStringSubmatch(text)
		if found == nil {
			errs = append(errs, text)
			continue
		}
		member, _ := strconv.ParseUint(found[1], 10, 64)
		alarms = append(alarms, alarm{member, found[2]})
	}
	return errs, alarms
}

// readAlarms lists the alarms of the whole cluster. It needs a quorum.
func readAlarms(ctx context.Context, s *reach.Session) ([]alarm, error) {
	list, err := reach.Ask(ctx, s, s.Machine.EtcdAlarmList)
	var out []alarm
	for _, m := range list.GetMessages() {
		for _, a := range m.GetMemberAlarms() {
			if a.GetAlarm() != machine.EtcdMemberAlarm_NONE {
				out = append(out, alarm{a.GetMemberId(), a.GetAlarm().String()})
			}
		}
	}
	return out, err
}

// placeAlarms gives each alarm to the node of its member, even if that does not answer. An alarm
// outlives its member: then it goes to every node that tells of it.
func (h *Health) placeAlarms() {
	for reporter, n := range h.Nodes {
		for _, a := range n.told {
			at := slices.IndexFunc(h.Nodes, func(owner Node) bool {
				m, _ := h.Members.On(owner.Node)
				return a.member != 0 && a.member == cmp.Or(owner.MemberID, m.ID)
			})
			if at < 0 {
				at = reporter
			}
			if !slices.Contains(h.Nodes[at].Alarms, a.name) {
				h.Nodes[at].Alarms = append(h.Nodes[at].Alarms, a.name)
			}
		}
	}
	for i, m := range h.Members {
		h.Members[i].Alarms = h.Of(m.Node).Alarms
	}
}

// Raised says whether the cluster has an alarm of this name.
func (h Health) Raised(name string) bool { return slices.Contains(h.Alarms(), name) }

// Alarms are the names of all alarms, sorted.
func (h Health) Alarms() []string {
	names := map[string]bool{}
	for _, n := range h.Nodes {
		for _, name := range n.Alarms {
			names[name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// AlarmAdvice says why etcd takes no writes, and what helps. Both are empty without an alarm.
func (c *Client) AlarmAdvice(h Health) (why string, do advice.Advice) {
	if len(h.Alarms()) == 0 {
		return "", advice.Advice{}
	}
	d := c.Diagnose(h)
	return d.What, d.Advice
}

// SpaceAdvice is what the diagnosis says of the alarm NOSPACE.
func (c *Client) SpaceAdvice(h Health) (why string, do advice.Advice) {
	full := h.Full()
	if len(full) == 0 {
		return "etcd takes no writes until its alarm NOSPACE is cleared", advice.Run(advice.Up(), "clears it")
	}
	n := largest(full)
	return fmt.Sprintf("etcd is full and takes no writes (alarm NOSPACE): %s has %s", n.Node, n.Space()),
		c.moreSpace(h, full, quorum.Space.Room)
}

// RefuseAlarm refuses what needs a Kubernetes that takes writes. It returns nil without an alarm.
func (c *Client) RefuseAlarm(what string, h Health) error {
	why, do := c.AlarmAdvice(h)
	if why == "" {
		return nil
	}
	return outcome.Refuse(what, why, advice.Sayf("%s; nothing was changed", do))
}

// Disarm clears the alarm NOSPACE if every member that answers has room, and says whether there was
// one. Talos clears all alarms at once, so it sends nothing during CORRUPT.
func (c *Client) Disarm(ctx context.Context) (cleared bool, err error) {
	const what = "the alarm of etcd is not cleared"
	h, err := c.readable(ctx, what)
	if err != nil || len(h.Alarms()) == 0 {
		return false, err
	}
	if h.Raised(quorum.Corrupt) || len(h.Full()) > 0 {
		why, do := c.AlarmAdvice(h)
		return false, outcome.Fail(what, why, do)
	}
	node := h.Nodes[slices.IndexFunc(h.Nodes, func(n Node) bool { return h.Votes(n.Node) })].Node
	gone, refused := c.disarm(ctx, node)
	if slices.Contains(gone, quorum.Corrupt) {
		return false,
			outcome.Fail("etcd raised the alarm CORRUPT at the last moment, and Talos cleared it together with NOSPACE",
				"a member may serve wrong data",
				advice.Sayf("read which one with `%s`, then run `%s` for its node", c.Reach.Talosctl(node, "logs", "etcd"),
					advice.Bastide("node", "reset", advice.Env, "NODE")))
	}
	h, err = c.readable(ctx, what) // etcd may have cleared the alarm although its answer was lost
	switch {
	case err != nil || len(h.Alarms()) == 0:
		return err == nil, err
	case refused != nil:
		return false, outcome.Fail(what, "", "run the command again").Because(refused)
	}
	why, do := c.AlarmAdvice(h)
	return false, outcome.Fail("etcd has raised an alarm again", why, do)
}

// readable waits a little until etcd has a quorum, and during NOSPACE until all voters tell their quota.
func (c *Client) readable(ctx context.Context, what string) (h Health, err error) {
	err = c.Reach.Until(ctx, c.Reach.Limits.Patience, func(ctx context.Context) (bool, error) {
		if h = c.Health(ctx); h.Split == "" && h.Members.Has() && (h.allMeasured() || !h.Raised(quorum.NoSpace)) {
			return true, nil
		}
		return false, nil
	}, func(time.Duration) error {
		return outcome.CannotTell(what+": could not read the state of its members", h.Describe(), "run the command again")
	})
	return h, err
}

// disarm returns the names of the alarms that it cleared.
func (c *Client) disarm(ctx context.Context, node string) (gone []string, err error) {
	err = c.AskVoter(ctx, node, func(s *reach.Session) error {
		answer, err := reach.Ask(ctx, s, s.Machine.EtcdAlarmDisarm)
		for _, m := range answer.GetMessages() {
			for _, a := range m.GetMemberAlarms() {
				gone = append(gone, a.GetAlarm().String())
			}
		}
		return err
	})
	return gone, err
}
