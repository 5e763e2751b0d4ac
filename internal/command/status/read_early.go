package status

import (
	"context"
	"sync"

	"bastide/internal/operation"
	"bastide/internal/session"
)

// readEarly begins the status while a survey still compares the add-ons. It returns nil unless all nodes work.
func readEarly(ctx context.Context, s operation.Env, v *session.Survey) *Status {
	if !reachable(v) || v.WithoutTalos() {
		return nil
	}

	st := &Status{Survey: v, Off: v.Cluster.Off(v.Live)}
	st.Nodes, st.Etcd, st.Kubernetes = v.Cluster.Recall()
	if st.Etcd == nil {
		return nil
	}

	var asking sync.WaitGroup
	asking.Go(func() { st.askAboutKeys(ctx, s) })
	asking.Go(func() { st.usage = readUsage(ctx, st) })
	st.askNodes(ctx, s)
	asking.Wait()
	return st
}

// reachable reports whether there are nodes, and a way to them.
func reachable(v *session.Survey) bool {
	hasWay := v.Inventory.GatewayIP().IsValid() || v.Estate.Public()
	return v.Cluster != nil && v.Inventory.HasServers() && hasWay && v.NoAccess == nil
}

// askAboutKeys finds out whether the API keys work, and when they and other credentials expire. It asks again only if
// the survey has read more keys since.
func (st *Status) askAboutKeys(ctx context.Context, s operation.Env) {
	known := 0
	for range s.KeysRead {
		known++
	}
	if st.keysAsked != nil && *st.keysAsked == known {
		return
	}

	st.keysAsked = &known
	var trying sync.WaitGroup
	trying.Go(func() { st.keyTrials = tryKeys(ctx, s.Session, st.Survey.Cloud) })
	st.Expiries, st.expiryErr = expiries(ctx, s, st.Survey)
	trying.Wait()
}
