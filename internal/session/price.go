package session

import (
	"context"
	"strings"
	"sync"
	"time"

	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/scaleway/api"
)

// forCatalogue limits the wait for Scaleway's price catalogue.
const forCatalogue = 10 * time.Second

// quote is a request for prices that runs next to other work.
type quote struct {
	answer chan answer
	files  chan map[string]int64 // sizes of the image files in bytes by key, 0 if there is none; nil if not asked
	book   *price.Book           // set after the first call of Prices
}

type answer struct {
	prices map[price.Item]price.Price
	err    error
}

// AskPrices starts to read the price catalogue and the size of the image file in the background.
// Later calls do nothing.
func (s *Session) AskPrices(ctx context.Context) error {
	cloud, err := s.Cloud(ctx)
	if err != nil || s.quote != nil {
		return err
	}
	q := &quote{answer: make(chan answer, 1)}
	s.quote = q
	s.askImageSize(ctx, q)
	go func() {
		ctx, cancel := context.WithTimeout(ctx, forCatalogue)
		defer cancel()
		prices, err := cloud.Prices(ctx)
		q.answer <- answer{prices, err}
	}()
	return nil
}

// askImageSize asks for the size of the image file. If it gets no answer, the file has no price,
// and no message says so.
func (s *Session) askImageSize(ctx context.Context, q *quote) {
	o := s.API()
	o.Notice = nil
	bucket, err := s.bucket(o)
	if err != nil || !s.Estate.Talos.MakesImage() {
		return
	}
	disks := s.Estate.Disks()
	q.files = make(chan map[string]int64, 1)
	go func() {
		ctx, cancel := context.WithTimeout(ctx, forCatalogue)
		defer cancel()
		var all sync.WaitGroup
		var mu sync.Mutex
		sizes := map[string]int64{}
		for _, disk := range disks {
			all.Go(func() {
				key := blueprint.ImageKey(blueprint.ImageOf(disk))
				if size, err := bucket.ImageSize(ctx, key); err == nil {
					mu.Lock()
					defer mu.Unlock()
					sizes[key] = size
				}
			})
		}
		all.Wait()
		q.files <- sizes
	}()
}

// Prices returns the price table, updated from the catalogue if that answers in time. Otherwise the
// book has a note.
func (s *Session) Prices(patience time.Duration) price.Book {
	if s.quote.book == nil {
		book := s.quote.wait(patience)
		s.quote.book = &book
	}
	return *s.quote.book
}

func (q *quote) wait(patience time.Duration) price.Book {
	book := price.Table()
	over, stop := context.WithTimeout(context.Background(), patience)
	defer stop()
	select {
	case a := <-q.answer:
		if a.err == nil {
			book = book.Over(a.prices)
		} else {
			book.Note = alone + strings.ReplaceAll(strings.TrimSpace(a.err.Error()), "\n", "; ")
		}
	case <-over.Done():
		book.Note = alone + "it has not answered yet"
	}
	if q.files == nil {
		return book
	}
	select { // the same time limit
	case book.Files = <-q.files:
	case <-over.Done():
	}
	return book
}

const alone = "could not read the price list of Scaleway, so bastide uses its own table: "

// Offline reports whether there is no API key, so that a command can only use the file.
func (s *Session) Offline() (bool, error) {
	has, err := api.HasCredentials(s.config.LookupEnv)
	return !has, err
}
