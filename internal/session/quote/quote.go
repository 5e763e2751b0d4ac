// Package quote asks for prices while a command does other work.
package quote

import (
	"context"
	"strings"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

// catalogueTimeout limits the wait for Scaleway's price catalogue.
const catalogueTimeout = 10 * time.Second

// Quote is a request for prices.
type Quote struct {
	answer chan answer
	files  chan map[string]int64 // sizes of the image files in bytes by key, 0 if there is none; nil if not asked
	book   *price.Book           // set after the first call of Book
}

type answer struct {
	prices map[price.Item]price.Price
	err    error
}

// Ask starts to read the price catalogue and, with a bucket, the size of the image file.
func Ask(ctx context.Context, e *estate.Estate, cloud *scaleway.Cloud, bucket *store.Store) *Quote {
	q := &Quote{answer: make(chan answer, 1)}
	if bucket != nil && e.Talos.MakesImage() {
		q.askImageSize(ctx, e, bucket)
	}

	go func() {
		ctx, cancel := context.WithTimeout(ctx, catalogueTimeout)
		defer cancel()
		prices, err := cloud.Offers().Prices(ctx)
		q.answer <- answer{prices, err}
	}()
	return q
}

// askImageSize asks for the size of the image file. If it gets no answer, the file has no price,
// and no message says so.
func (q *Quote) askImageSize(ctx context.Context, e *estate.Estate, bucket *store.Store) {
	disks := e.Disks()
	q.files = make(chan map[string]int64, 1)
	go func() {
		ctx, cancel := context.WithTimeout(ctx, catalogueTimeout)
		defer cancel()

		var wg sync.WaitGroup
		var mu sync.Mutex
		sizes := map[string]int64{}
		for _, disk := range disks {
			wg.Go(func() {
				key := blueprint.ImageKey(blueprint.ImageOf(disk))
				size, err := bucket.ImageSize(ctx, key)
				if err != nil {
					return
				}

				mu.Lock()
				defer mu.Unlock()
				sizes[key] = size
			})
		}

		wg.Wait()
		q.files <- sizes
	}()
}

// Book returns the price table, updated from the catalogue if that answers in time. Otherwise the book includes a note.
func (q *Quote) Book(patience time.Duration) price.Book {
	if q.book == nil {
		q.book = new(q.wait(patience))
	}
	return *q.book
}

func (q *Quote) wait(patience time.Duration) price.Book {
	book := price.Table()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()

	select {
	case a := <-q.answer:
		if a.err == nil {
			book = book.Over(a.prices)
		} else {
			book.Note = tableOnly + strings.ReplaceAll(strings.TrimSpace(a.err.Error()), "\n", "; ")
		}
	case <-ctx.Done():
		book.Note = tableOnly + "it has not answered yet"
	}

	if q.files == nil {
		return book
	}

	select { // the same time limit
	case book.Files = <-q.files:
	case <-ctx.Done():
	}
	return book
}

const tableOnly = "could not read the price list of Scaleway, so bastide uses its own table: "
