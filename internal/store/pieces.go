package store

import (
	"context"
	"errors"
	"fmt"
	"io"
)

// pieceSize keeps each object of a copy below mostParts, with parts that fit in memory.
const pieceSize = 512 * PartSize

func pieceKey(file string, n int) string { return fmt.Sprintf("%s.age.%04d", file, n) }

// Upload writes the encrypted file of a part, and returns the sizes of its pieces. It first voids the part's receipt,
// because pieces of two runs have the same sizes and do not fit together.
func (c PointCopies) Upload(ctx context.Context, id, name string, write func(io.Writer) error) ([]int64, error) {
	if err := c.KeepPart(ctx, id, CopyPart{Name: name}); err != nil {
		return nil, err
	}
	return (&pieces{ctx: ctx, store: c.Store, file: c.key(id, name), limit: pieceSize}).fill(write)
}

// Download writes the encrypted file of a part to a writer.
func (c PointCopies) Download(ctx context.Context, id string, part CopyPart, to io.Writer) error {
	for n, size := range part.Pieces {
		if err := c.Store.download(ctx, pieceKey(c.key(id, part.Name), n), size, to); err != nil {
			return err
		}
	}
	return nil
}

// pieces cuts a stream into objects.
type pieces struct {
	ctx   context.Context
	store *Store
	file  string
	limit int64
	sizes []int64
	open  *Upload // of the last piece, until that is full
}

func (p *pieces) fill(write func(io.Writer) error) ([]int64, error) {
	err := write(p)
	if p.open == nil {
		return p.sizes, err
	}
	if err == nil {
		err = p.open.finish(p.ctx)
	}
	if err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(p.ctx), forRelease)
		defer cancel()
		return nil, errors.Join(err, p.open.Stop(ctx, false))
	}
	return p.sizes, nil
}

func (p *pieces) Write(b []byte) (taken int, err error) {
	for taken < len(b) {
		if p.open == nil {
			p.open, err = p.store.start(p.ctx, pieceKey(p.file, len(p.sizes)), "application/octet-stream", 0)
			if err != nil {
				return taken, err
			}
			p.sizes = append(p.sizes, 0)
		}
		size := &p.sizes[len(p.sizes)-1]
		rest := b[taken:]
		n, err := p.open.Write(rest[:min(int64(len(rest)), p.limit-*size)])
		taken += n
		*size += int64(n)
		if err != nil {
			return taken, err
		}
		if *size == p.limit {
			if err := p.open.finish(p.ctx); err != nil {
				return taken, err
			}
			p.open = nil
		}
	}
	return taken, nil
}
