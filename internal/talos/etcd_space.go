package talos

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/talos/config"
	"bastide/internal/talos/quorum"
)

// Space is the member's database. Its quota is 0 if that was not read.
func (n EtcdNode) Space() quorum.Space {
	return quorum.Space{Size: n.DBSize, InUse: n.DBInUse, Quota: n.Quota}
}

// quota is the one that the node's etcd runs with, or 0. Talos drops it from etcd's status, and etcd
// keeps its flags until the node reboots, whatever the configuration says by then. So the process
// tells best.
func (s *session) quota(ctx context.Context) int64 {
	list, _ := ask(ctx, s, s.machine.Processes)
	for _, m := range list.GetMessages() {
		for _, p := range m.GetProcesses() {
			args := strings.Fields(p.GetArgs())
			if len(args) == 0 || args[0] != "/usr/local/bin/etcd" || !slices.Contains(args, "--data-dir=/var/lib/etcd") {
				continue // a pod may run an etcd too
			}
			quota := int64(config.DefaultQuota)
			for _, arg := range args {
				if value, found := strings.CutPrefix(arg, "--"+config.QuotaFlag+"="); found {
					quota = config.ParseQuota(value)
				}
			}
			return quota
		}
	}
	have, err := s.configurations(ctx)
	if err != nil {
		return 0
	}
	quota, _ := config.QuotaIn(have.active)
	return quota
}

// WithQuotas reads the quotas that EtcdHealth left out.
func (c *Cluster) WithQuotas(ctx context.Context, h EtcdHealth) EtcdHealth {
	h.Nodes = slices.Clone(h.Nodes)
	each(len(h.Nodes), atOnce, func(i int) {
		if n := &h.Nodes[i]; n.MemberID != 0 && n.Quota == 0 {
			_ = c.askVoter(ctx, n.Node, func(s *session) error { n.Quota = s.quota(ctx); return nil })
		}
	})
	return h
}

// measured are the nodes whose database is known, and is as described.
func (h EtcdHealth) measured(is func(quorum.Space) bool) []EtcdNode {
	return slices.DeleteFunc(slices.Clone(h.Nodes), func(n EtcdNode) bool { return n.Quota == 0 || !is(n.Space()) })
}

// full are the nodes whose database has no room.
func (h EtcdHealth) full() []EtcdNode {
	return h.measured(func(s quorum.Space) bool { return !s.Room() })
}

// allMeasured says whether the quota of every healthy voter is known.
func (h EtcdHealth) allMeasured() bool {
	return !slices.ContainsFunc(h.Nodes, func(n EtcdNode) bool { return h.votes(n.Node) && n.Quota == 0 })
}

func largest(nodes []EtcdNode) EtcdNode {
	return slices.MaxFunc(nodes, func(a, b EtcdNode) int { return cmp.Compare(a.DBSize, b.DBSize) })
}

// quotaSource is the configuration that decides the quota of a node. A node that left the file
// takes that of the others.
func (c *Cluster) quotaSource(name string) (config.Rendered, bool) {
	n, stays := c.node(name)
	if !stays {
		n = c.controlPlaneNodes()[0]
	}
	if wanted, rendered := c.renderer.Last(n.Name); rendered {
		return wanted, true
	}
	wanted, err := c.renderer.Node(n, c.at())
	return wanted, err == nil
}

// fileQuota is kubernetes.etcd.quota, or its default.
func (c *Cluster) fileQuota() int64 {
	return cmp.Or(int64(c.estate.Kubernetes.Etcd.Quota), config.DefaultQuota)
}

// wantedQuota is the quota that a node has after up.
func (c *Cluster) wantedQuota(n EtcdNode) int64 {
	if node, _ := c.node(n.Node); node.Frozen {
		return n.Quota
	}
	if wanted, known := c.quotaSource(n.Node); known {
		return wanted.Quota()
	}
	return c.fileQuota()
}

// upHelps says whether the file's quota is enough for all these members.
func (c *Cluster) upHelps(nodes []EtcdNode, enough func(quorum.Space) bool) bool {
	return !slices.ContainsFunc(nodes, func(n EtcdNode) bool { return !enough(n.Space().With(c.wantedQuota(n))) })
}

func ample(s quorum.Space) bool { return !s.Tight() }

// moreSpace is what gives these members enough space. To delete objects is no advice during the
// alarm: Kubernetes writes a key before it compacts, so their pages stay in use.
func (c *Cluster) moreSpace(h EtcdHealth, nodes []EtcdNode, enough func(quorum.Space) bool) advice.Advice {
	defragHelps := !slices.ContainsFunc(nodes, func(n EtcdNode) bool { return n.Space().Defragmented().Tight() })
	switch {
	case c.upHelps(nodes, enough):
		return advice.Run(advice.Up(), "gives etcd the quota of the file")
	case defragHelps && h.canPause(nodes[0].Node) == "":
		return advice.Run(advice.Bastide("etcd", "defrag", advice.Env), "gives the free pages back")
	}
	return advice.Sayf("%s, then run `%s`", c.largerQuota(nodes), advice.Up())
}

// largestQuota is the most that kubernetes.etcd.quota takes. etcd only warns of more.
const largestQuota = 8 * estate.GiB

// etcdVolume is the size of the disk that has etcd's data, and its field in the file.
func (c *Cluster) etcdVolume() (size estate.Size, path string) {
	if second := c.estate.ControlPlane.Ephemeral; second != nil {
		return second.Size, "controlPlane.ephemeral.size"
	}
	return c.estate.ControlPlane.Disk.Size, "controlPlane.disk.size"
}

// largerQuota says what to write into the file, so that the file stays valid.
func (c *Cluster) largerQuota(nodes []EtcdNode) string {
	n := largest(nodes)
	quota := estate.GiB
	for int64(quota) < n.DBSize+n.DBSize/2 {
		quota *= 2
	}
	if n.DBSize < int64(largestQuota)/10*8 {
		quota = min(quota, largestQuota)
	}
	text := fmt.Sprintf("write kubernetes.etcd.quota: %s into the file", quota)
	if wanted, known := c.quotaSource(n.Node); known && wanted.Quota() != c.fileQuota() {
		text = fmt.Sprintf("write %s: \"%d\" into the patch that sets it", config.QuotaFlag, int64(quota))
	} else if quota > largestQuota {
		quota = estate.Size(n.DBSize+n.DBSize/2) / estate.GiB * estate.GiB
		text = fmt.Sprintf(
			"the file allows no more than %s, so set cluster.etcd.extraArgs.%s to \"%d\" in a patch of "+
				"talos.patches.controlPlane until you have deleted objects",
			largestQuota, config.QuotaFlag, int64(quota))
	}
	if volume, path := c.etcdVolume(); quota > volume/2 {
		text += fmt.Sprintf(", raise %s to %s", path, (2*quota/estate.GB+1)*estate.GB)
	}
	for _, n := range nodes {
		if node, _ := c.node(n.Node); node.Frozen {
			text += ", remove " + n.Node + " from the list frozen"
		}
	}
	return text
}

// databaseSubject is the subject of each problem with the space of etcd.
const databaseSubject = "etcd's database"

// SpaceProblems warns when a database of etcd has 80 % of the quota that its member runs with. It says
// nothing during NOSPACE: see AlarmAdvice.
func (c *Cluster) SpaceProblems(ctx context.Context, h EtcdHealth) []problem.Problem {
	if h.Raised(quorum.NoSpace) {
		return nil
	}
	h = c.WithQuotas(ctx, h)
	tight := h.measured(quorum.Space.Tight)
	if len(tight) == 0 {
		return nil
	}
	n := largest(tight)
	return []problem.Problem{{
		Cause:   problem.EtcdSpace,
		Subject: databaseSubject,
		Nodes:   []string{n.Node},
		What:    databaseSubject + " on " + n.Node,
		Why:     fmt.Sprintf("it has %s; at the quota, Kubernetes takes no more writes", n.Space()),
		Advice:  c.moreSpace(h, tight, ample),
	}}
}

// FullEtcd finds an etcd that takes no writes, or will soon take none.
func (c *Cluster) FullEtcd(ctx context.Context) ([]problem.Problem, error) {
	h := c.EtcdHealth(ctx)
	if why, do := c.AlarmAdvice(h); why != "" {
		full := problem.Problem{Cause: problem.EtcdFull, Subject: databaseSubject, What: databaseSubject,
			Why: why, Advice: do}
		return []problem.Problem{full}, nil
	}
	return c.SpaceProblems(ctx, h), nil
}
