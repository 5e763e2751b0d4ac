package status

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/identity"
	"bastide/internal/session"
)

// keyTrial is Scaleway's answer to the API key of a program in the cluster.
type keyTrial struct {
	program  string
	unstored bool // only the cluster has the key, and Secret Manager has none
	rejected bool
	err      error
}

// tryKeys asks Scaleway whether it accepts the API keys that the survey could read. It skips expired ones, which are
// reported as a separate problem, and Argo CD's key, which is a Git credential.
func tryKeys(ctx context.Context, s *session.Session, cloud *scaleway.Cloud) (all []*keyTrial) {
	var trying sync.WaitGroup
	s.KeysRead(func(program string, key identity.Key) bool {
		expired := !key.Expires.IsZero() && !time.Now().Before(key.Expires)
		if program != estate.ArgoCDName && !expired {
			trial := &keyTrial{program: program}
			all = append(all, trial)
			trying.Go(func() { trial.rejected, trial.err = key.Rejected(ctx, cloud.Identity()) })
		}
		return true
	})
	trying.Wait()

	slices.SortFunc(all, func(a, b *keyTrial) int { return strings.Compare(a.program, b.program) })
	return all
}

func (st *Status) noteUntriedKeys() {
	for _, trial := range st.keyTrials {
		if trial.err != nil {
			st.Fail(keysProbe, fmt.Errorf("%s: %w", trial.program, trial.err))
		}
	}
}

// tryUnstoredKey tests the API key that a program has in the cluster, because Secret Manager has none for it. A restore
// brings back such keys, which the user may have deleted after destroy.
func tryUnstoredKey(ctx context.Context, v *session.Survey, program string) *keyTrial {
	trial := &keyTrial{program: program, unstored: true}
	present, err := v.AddOns.PresentKey(ctx, program)
	if err != nil || present.Secret.Empty() {
		trial.err = err
		return trial
	}

	key := identity.Key{Access: present.Access, Secret: present.Secret}
	trial.rejected, trial.err = key.Rejected(ctx, v.Cloud.Identity())
	return trial
}

// noteUnreadKeys deals with the API keys that the survey could not read. If the user's own key may not read them, that
// is normal for a read-only key, so it is only a note.
func noteUnreadKeys(ctx context.Context, s *session.Session, st *Status) {
	v := st.Survey
	if v.Reader != nil || !reachable(v) || v.Inventory.LeftOut[scaleway.SecretManager] != nil {
		return
	}

	var denied []string
	secrets := v.Estate.KeySecrets()
	for _, program := range slices.Sorted(maps.Keys(secrets)) {
		_, err := s.Key(api.Optional(ctx), program, secrets[program])
		if _, unstored := errors.AsType[identity.NoKeyError](err); unstored && v.AddOns != nil {
			st.keyTrials = append(st.keyTrials, tryUnstoredKey(ctx, v, program))
		} else if api.Forbidden(err) {
			denied = append(denied, program)
		}
	}

	if len(denied) > 0 {
		st.Pending = append(st.Pending, "could not check whether Scaleway accepts the API keys of "+
			strings.Join(denied, ", ")+", because your API key is not allowed to read them in Secret Manager")
	}
}

func (j *judge) rejectedKeys() {
	for _, trial := range j.keyTrials {
		if !trial.rejected {
			continue
		}

		subject := "API key of " + trial.program
		renew := advice.Bastide("iam", advice.Env, trial.program, "--new-key", advice.Pipe, "sh")
		if trial.unstored {
			renew = advice.Bastide("iam", advice.Env, trial.program, advice.Pipe, "sh")
		}
		j.add(newFinding(rankRest, problem.APIKeyRejected, subject, "Scaleway no longer accepts the "+subject).
			advise(advice.Sayf("run `%s`, then `%s`", renew, advice.Up())))
	}
}
