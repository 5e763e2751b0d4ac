package talos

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

// alarms lists the alarms of the whole cluster. It needs a quorum.
func (s *session) alarms(ctx context.Context) ([]alarm, error) {
	list, err := ask(ctx, s, s.machine.EtcdAlarmList)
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
func (h *EtcdHealth) placeAlarms() {
	for reporter, n := range h.Nodes {
		for _, a := range n.told {
			at := slices.IndexFunc(h.Nodes, func(owner EtcdNode) bool {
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
		h.Members[i].Alarms = h.of(m.Node).Alarms
	}
}

// Raised says whether the cluster has an alarm of this name.
func (h EtcdHealth) Raised(name string) bool { return slices.Contains(h.alarms(), name) }

// alarms are the names of all alarms, sorted.
func (h EtcdHealth) alarms() []string {
	names := map[string]bool{}
	for _, n := range h.Nodes {
		for _, name := range n.Alarms {
			names[name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// AlarmAdvice says why etcd takes no writes, and what helps. Both are empty without an alarm.
func (c *Cluster) AlarmAdvice(h EtcdHealth) (why string, do advice.Advice) {
	if len(h.alarms()) == 0 {
		return "", advice.Advice{}
	}
	d := c.diagnose(h)
	return d.What, d.Advice
}

// spaceAdvice is what the diagnosis says of the alarm NOSPACE.
func (c *Cluster) spaceAdvice(h EtcdHealth) (why string, do advice.Advice) {
	full := h.full()
	if len(full) == 0 {
		return "etcd takes no writes until its alarm NOSPACE is cleared", advice.Run(advice.Up(), "clears it")
	}
	n := largest(full)
	return fmt.Sprintf("etcd is full and takes no writes (alarm NOSPACE): %s has %s", n.Node, n.Space()),
		c.moreSpace(h, full, quorum.Space.Room)
}

// refuseAlarm refuses what needs a Kubernetes that takes writes. It returns nil without an alarm.
func (c *Cluster) refuseAlarm(what string, h EtcdHealth) error {
	why, do := c.AlarmAdvice(h)
	if why == "" {
		return nil
	}
	return outcome.Refuse(what, why, advice.Sayf("%s; nothing was changed", do))
}

// Disarm clears the alarm NOSPACE if every member that answers has room, and says whether there was
// one. Talos clears all alarms at once, so it sends nothing during CORRUPT.
func (c *Cluster) Disarm(ctx context.Context) (cleared bool, err error) {
	const what = "the alarm of etcd is not cleared"
	h, err := c.readable(ctx, what)
	if err != nil || len(h.alarms()) == 0 {
		return false, err
	}
	if h.Raised(quorum.Corrupt) || len(h.full()) > 0 {
		why, do := c.AlarmAdvice(h)
		return false, outcome.Fail(what, why, do)
	}
	node := h.Nodes[slices.IndexFunc(h.Nodes, func(n EtcdNode) bool { return h.votes(n.Node) })].Node
	gone, refused := c.disarm(ctx, node)
	if slices.Contains(gone, quorum.Corrupt) {
		return false,
			outcome.Fail("etcd raised the alarm CORRUPT at the last moment, and Talos cleared it together with NOSPACE",
				"a member may serve wrong data",
				advice.Sayf("read which one with `%s`, then run `%s` for its node", c.talosctl(node, "logs", "etcd"),
					advice.Bastide("node", "reset", advice.Env, "NODE")))
	}
	h, err = c.readable(ctx, what) // etcd may have cleared the alarm although its answer was lost
	switch {
	case err != nil || len(h.alarms()) == 0:
		return err == nil, err
	case refused != nil:
		return false, outcome.Fail(what, "", "run the command again").Because(refused)
	}
	why, do := c.AlarmAdvice(h)
	return false, outcome.Fail("etcd has raised an alarm again", why, do)
}

// readable waits a little until etcd has a quorum, and during NOSPACE until all voters tell their quota.
func (c *Cluster) readable(ctx context.Context, what string) (h EtcdHealth, err error) {
	err = c.until(ctx, c.limits.Patience, func(ctx context.Context) error {
		if h = c.EtcdHealth(ctx); h.Split == "" && h.Members.Has() && (h.allMeasured() || !h.Raised(quorum.NoSpace)) {
			return errStop
		}
		return nil
	}, func(time.Duration) error {
		return outcome.CannotTell(what+": could not read the state of its members", h.Describe(), "run the command again")
	})
	return h, err
}

// disarm returns the names of the alarms that it cleared.
func (c *Cluster) disarm(ctx context.Context, node string) (gone []string, err error) {
	err = c.askVoter(ctx, node, func(s *session) error {
		answer, err := ask(ctx, s, s.machine.EtcdAlarmDisarm)
		for _, m := range answer.GetMessages() {
			for _, a := range m.GetMemberAlarms() {
				gone = append(gone, a.GetAlarm().String())
			}
		}
		return err
	})
	return gone, err
}
