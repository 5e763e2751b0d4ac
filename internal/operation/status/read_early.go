package status

import (
	"context"
	"sync"

	"bastide/internal/operation"
	"bastide/internal/session"
)

// earlyAnswers are read while a survey still compares the add-ons. That is done only if all nodes work.
type earlyAnswers struct {
	nodes *Status // what askNodes fills in; nil if nothing was read
	keys  keyAnswers
}

func readEarly(ctx context.Context, s operation.Env, v *session.Survey) (early earlyAnswers) {
	if !reachable(v) || v.WithoutTalos() {
		return early
	}

	st := &Status{Survey: v, Off: v.Cluster.Off(v.Live)}
	var allWell bool
	st.Nodes, st.Etcd, st.Kubernetes, allWell = v.Cluster.Recall()
	if !allWell {
		return early
	}

	var asking sync.WaitGroup
	asking.Go(func() { early.keys = askAboutKeys(ctx, s, v) })
	asking.Go(func() { st.usage = readUsage(ctx, st) })
	st.askNodes(ctx, s, true)
	asking.Wait()

	early.nodes = st
	return early
}

// reachable reports whether there are nodes, and a way to them.
func reachable(v *session.Survey) bool {
	hasWay := v.Inventory.GatewayIP().IsValid() || v.Estate.Public()
	return v.Cluster != nil && v.Inventory.HasServers() && hasWay && v.NoAccess == nil
}

// keyAnswers say whether the API keys work, and when they and other credentials expire.
type keyAnswers struct {
	known     int // how many keys of add-ons had been read
	trials    []*keyTrial
	expiries  []Expiry
	expiryErr error
}

func askAboutKeys(ctx context.Context, s operation.Env, v *session.Survey) keyAnswers {
	k := keyAnswers{known: countKeys(s.Session)}

	var trying sync.WaitGroup
	trying.Go(func() { k.trials = tryKeys(ctx, s.Session, v.Cloud) })
	k.expiries, k.expiryErr = expiries(ctx, s, v)
	trying.Wait()
	return k
}

// allKeys returns the answers for all API keys. It asks again if the early answers lack one.
func (e earlyAnswers) allKeys(ctx context.Context, s operation.Env, v *session.Survey) keyAnswers {
	if e.nodes != nil && e.keys.known == countKeys(s.Session) {
		return e.keys
	}
	return askAboutKeys(ctx, s, v)
}

func countKeys(s *session.Session) (n int) {
	for range s.KeysRead {
		n++
	}
	return n
}
