package session

import (
	"context"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"bastide/internal/addons"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
)

// between is the time between two looks at what Argo CD has applied.
const between = 2 * time.Second

// Gift reads how far an add-on is on its way to Argo CD, or back.
func (s *Session) Gift(ctx context.Context, name string, back bool) (*addons.Gift, error) {
	v, err := s.SurveyCloud(ctx)
	if err != nil {
		return nil, err
	}
	if !v.Inventory.HasServers() {
		return nil, outcome.Refuse(s.Estate.Name+" has no cluster", "", "run `bastide up` first")
	}
	cluster, err := s.clusterOf(ctx, v)
	if err != nil {
		return nil, err
	}
	return s.addOns(cluster).Gift(ctx, v.Live, name, back)
}

// AwaitArgoCD waits until Argo CD applies every field of an add-on.
func (s *Session) AwaitArgoCD(ctx context.Context, name string, limit time.Duration) (g *addons.Gift, err error) {
	if g, err = s.Gift(ctx, name, false); err != nil || len(g.Missing) == 0 {
		return g, err
	}
	if limit > 0 {
		s.config.Notice(fmt.Sprintf("waiting for Argo CD to apply %d fields of %s, such as %s", len(g.Missing), name, g.Missing[0]))
		err = wait.PollUntilContextTimeout(ctx, between, limit, false, func(ctx context.Context) (bool, error) {
			next, err := s.Gift(ctx, name, false)
			if err == nil {
				g = next
			}
			return err == nil && len(g.Missing) == 0, nil
		})
		if err == nil || ctx.Err() != nil {
			return g, ctx.Err()
		}
	}
	most := g.Missing[:min(len(g.Missing), 8)]
	return nil, outcome.Refuse(fmt.Sprintf("Argo CD does not apply %d fields of %s", len(g.Missing), name), strings.Join(most, "; "),
		"commit what `bastide render addons "+s.config.Path+" "+shell.Word(name)+" --without-secrets` prints, and sync it with ServerSideApply=true")
}
