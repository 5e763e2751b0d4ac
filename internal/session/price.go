package session

import (
	"context"
	"time"

	"bastide/internal/plan/price"
	"bastide/internal/scaleway/api"
	"bastide/internal/session/quote"
)

// AskPrices starts to read the price catalogue and the size of the image file in the background.
// Later calls do nothing.
func (s *Session) AskPrices(ctx context.Context) error {
	cloud, err := s.Cloud(ctx)
	if err != nil || s.quote != nil {
		return err
	}
	o := s.API()
	o.Notice = nil
	bucket, _ := s.bucket(o) // without it, the image file has no price
	s.quote = quote.Ask(ctx, s.Estate, cloud, bucket)
	return nil
}

// Prices returns the price table, updated from the catalogue if that answers in time.
func (s *Session) Prices(patience time.Duration) price.Book { return s.quote.Book(patience) }

// Offline reports whether there is no API key, so that a command can only use the file.
func (s *Session) Offline() (bool, error) {
	has, err := api.HasCredentials(s.config.LookupEnv)
	return !has, err
}
