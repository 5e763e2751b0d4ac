package talos

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// defragment does what `etcd defrag` does.
func (s *scene) defragment() error {
	d, err := s.cluster.Etcd().Defragmentable(s.t.Context())
	if err != nil {
		return err
	}
	for _, n := range d.Members {
		if _, err := s.cluster.Etcd().Defragment(s.t.Context(), n.Node, func(string) {}); err != nil {
			return err
		}
	}
	_, err = s.cluster.Etcd().Disarm(s.t.Context())
	return err
}

// follow does what a piece of advice says.
func (s *scene) follow(advice string) {
	s.t.Helper()
	if found := regexp.MustCompile(`kubernetes.etcd.quota: (\d+)GiB`).FindStringSubmatch(advice); found != nil {
		s.estate.Kubernetes.Etcd.Quota = estate.Size(found[1][0]-'0') * estate.GiB
	}
	if found := regexp.MustCompile(`quota-backend-bytes(?::| to) ("\d+")`).FindStringSubmatch(advice); found != nil {
		s.change(fmt.Sprintf("cluster: {etcd: {extraArgs: {quota-backend-bytes: %s}}}\n", found[1]))
	}
	if strings.Contains(advice, "`bastide up ENV`") {
		s.goesUp()
	} else if err := s.defragment(); err != nil || !strings.Contains(advice, "`bastide etcd defrag ENV`") {
		s.t.Fatalf("%s: %v", advice, err)
	}
}

// The database grows, and doctor's advice ends each finding.
func TestAFullEtcd(t *testing.T) {
	t.Parallel()
	s := fullScene(t, 1, 0)
	for _, c := range []struct {
		size, inUse int64 // MiB
		alarm       machine.EtcdMemberAlarm_AlarmType
		says        string
	}{
		{1637, 1637, 0, ""},
		{1639, 300, 0, "1639 of 2048 MiB, 300 in use; at the quota, Kubernetes takes no more writes; run `bastide etcd defrag"},
		{300, 300, machine.EtcdMemberAlarm_NOSPACE, "which clears it"},
		{2047, 300, machine.EtcdMemberAlarm_NOSPACE, "etcd defrag"},
		{1900, 1800, 0, "kubernetes.etcd.quota: 4GiB"},
		{4096, 4000, machine.EtcdMemberAlarm_NOSPACE, "kubernetes.etcd.quota: 8GiB"},
		{8192, 8100, machine.EtcdMemberAlarm_NOSPACE, "in a patch"},
		{12288, 12200, machine.EtcdMemberAlarm_NOSPACE, "into the patch"},
	} {
		s.farm.with("staging-cp-1", func(n *fakeNode) {
			n.size = c.size << 20
			n.inUse = c.inUse << 20
			n.alarm = c.alarm
		})
		found, _ := s.cluster.Etcd().Full(t.Context())
		if (len(found) == 0) != (c.says == "") || !strings.Contains(fmt.Sprint(found), c.says) {
			t.Fatalf("%+v: %v", c, found)
		}
		for _, trouble := range found {
			s.follow(trouble.Advice.Text)
		}
		if found, _ = s.cluster.Etcd().Full(t.Context()); len(found) > 0 {
			t.Fatalf("%+v, after the advice: %v", c, found)
		}
	}
	s.estate.Talos.Patches.ControlPlane = nil
	s.refuses(s.upAgain(t.Context()), outcome.Refused, "would take no writes with a quota of 8GiB")
}

// etcd keeps its flags until a reboot, so the configuration does not tell its quota.
func TestTheQuotaThatRunsCounts(t *testing.T) {
	t.Parallel()
	s := fullScene(t, 1, 2000<<20)
	s.estate.Kubernetes.Etcd.Quota = 4 << 30
	s.goesUp()
	s.farm.with("staging-cp-1", func(n *fakeNode) {
		n.etcdFlags[n.boot] = ""
		n.alarm = machine.EtcdMemberAlarm_NOSPACE
		n.farm.log = nil
	})
	s.goesUp().transcript("staging-cp-1"+reboots, "staging-cp-1 EtcdAlarmDisarm")
}

func TestDefragment(t *testing.T) {
	t.Parallel()
	s := fullScene(t, 3, 2040<<20)
	all := []string{"staging-cp-2 EtcdDefragment", "staging-cp-3 EtcdDefragment", "staging-cp-1 EtcdForfeitLeadership", "staging-cp-1 EtcdDefragment"}

	s.farm.with("staging-cp-2", func(n *fakeNode) { n.alarm = machine.EtcdMemberAlarm_CORRUPT })
	s.refuses(s.defragment(), outcome.Refused, "corrupt data on staging-cp-2")
	if from, _ := s.cluster.Etcd().Snapshot(t.Context(), io.Discard); from.Node != "staging-cp-3" {
		t.Errorf("a snapshot comes from %q", from.Node)
	}
	_, err := s.cluster.Etcd().Disarm(t.Context())
	s.refuses(err, outcome.Failed, "CORRUPT")
	s.refuses(s.upAgain(t.Context()), outcome.Refused, "CORRUPT")

	s.farm.with("staging-cp-2", func(n *fakeNode) { n.alarm, n.sick = machine.EtcdMemberAlarm_NONE, "it hangs" })
	s.refuses(s.defragment(), outcome.Refused, "would lose its quorum", "node replace ENV staging-cp-2")
	s.transcript()

	// A reboot may repair that member, so the alarm does not forbid it.
	s.farm.with("staging-cp-2", func(n *fakeNode) {
		n.after = func(n *fakeNode, method string) error {
			n.farm.mu.Lock()
			defer n.farm.mu.Unlock()
			if method == "Reboot" {
				n.sick, n.farm.log = "", nil
			}
			return nil
		}
	})
	if _, err = s.cluster.CanReboot(t.Context(), "staging-cp-2"); err == nil {
		err = s.cluster.Reboot(t.Context(), "staging-cp-2", func(string) {})
	}
	if err != nil {
		t.Fatal(err)
	}

	s.refuses(s.defragment(), outcome.Failed, "2040 of 2048 MiB", "kubernetes.etcd.quota: 4GiB")
	s.transcript(all...)

	for _, n := range s.farm.order {
		s.farm.with(n.name, func(n *fakeNode) { n.inUse = 300 << 20 })
	}
	if err := s.defragment(); err != nil {
		t.Fatal(err)
	}
	s.transcript(slices.Concat(all, all, []string{"staging-cp-1 EtcdAlarmDisarm"})...)
}
