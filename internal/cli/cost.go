package cli

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/estate"
	"bastide/internal/plan/price"
	"bastide/internal/session"
)

func (a *app) costCommand() *cobra.Command {
	var offline bool
	cmd := env(&cobra.Command{
		Use:   "cost ENV",
		Short: "Show what the estate costs, line by line, and what up would add to what runs",
		Long: `Show what the estate costs an hour, a day and a month, line by line, and what up
would add. Prices come from Scaleway's catalogue or, if it does not have them, from
a dated table in bastide. The total does not include what has no price; each such
line says why.

Without an API key, or with --offline, cost prices only the file.`,
		Example: `  bastide cost examples/private --offline
  bastide cost envs/staging --output json`,
		RunE: a.with(session.Config{Need: estate.Layout, Created: true}, func(ctx context.Context, s *session.Session) error {
			fileOnly, err := a.fileOnly(s, offline, "bastide prices only the file, with its own table")
			if err != nil {
				return err
			}
			bill, err := bill(ctx, s, fileOnly)
			if err == nil {
				a.ui.Cost(bill)
			}
			return err
		}),
	})
	cmd.Flags().BoolVar(&offline, "offline", false, "price only the file, without any call")
	return cmd
}

// fileOnly reports whether a command uses only the file: on request or, with a notice, because
// there is no API key.
func (a *app) fileOnly(s *session.Session, offline bool, so string) (bool, error) {
	if offline {
		return true, nil
	}
	if len(s.Estate.Placeholders()) > 0 {
		a.ui.Notice("the file has placeholders, so " + so)
		return true, nil
	}
	none, err := s.Offline()
	if none && err == nil {
		a.ui.Notice("there is no API key, so " + so)
	}
	return none, err
}

func bill(ctx context.Context, s *session.Session, fileOnly bool) (price.Bill, error) {
	if fileOnly {
		g, err := s.Draft()
		if err != nil {
			return price.Bill{}, err
		}
		return price.Make(g, nil, price.Table()), nil
	}
	if err := s.AskPrices(ctx); err != nil {
		return price.Bill{}, err
	}
	v, err := s.SurveyCloud(ctx)
	if err != nil {
		return price.Bill{}, err
	}
	return price.Make(v.Graph, &v.Live, s.Prices(10*time.Second)), nil
}
