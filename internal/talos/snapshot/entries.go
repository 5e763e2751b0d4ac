package snapshot

import (
	"io"
	"slices"

	bolt "go.etcd.io/bbolt"
)

// entries is b.ForEach for a database whose pages were checked, but a key and its value last only for their visit. It
// reads the file itself, because each page that the library touches in its mapping counts as memory of the process.
func entries(file io.ReaderAt, b *bolt.Bucket, visit func(key, value []byte) error) error {
	if b.Root() == 0 { // it is too small for a page of its own
		return b.ForEach(visit)
	}
	r := pageReader{file: file, size: uint64(b.Tx().DB().Info().PageSize)}
	return r.walk(uint64(b.Root()), visit)
}

// pageReader reads pages into buffers that it uses again.
type pageReader struct {
	file  io.ReaderAt
	size  uint64 // of one page
	spare [][]byte
}

// first reads a page without those that continue it, and says how many these are.
func (r *pageReader) first(id uint64) (page []byte, more uint64, err error) {
	if last := len(r.spare) - 1; last >= 0 {
		page = r.spare[last][:0]
		r.spare = r.spare[:last]
	}
	page, err = r.extend(page, id, 1)
	return page, uint64(native.Uint32(page[12:])), err
}

// extend appends count pages, beginning with id.
func (r *pageReader) extend(page []byte, id, count uint64) ([]byte, error) {
	have := len(page)
	added := int(count * r.size)
	page = slices.Grow(page, added)[:have+added]
	_, err := r.file.ReadAt(page[have:], int64(id*r.size))
	return page, err
}

func (r *pageReader) release(page []byte) { r.spare = append(r.spare, page) }

func (r *pageReader) walk(id uint64, visit func(key, value []byte) error) error {
	page, more, err := r.first(id)
	if err == nil {
		page, err = r.extend(page, id+1, more)
	}
	if err != nil {
		return err
	}
	defer r.release(page)
	all, err := elements(page, nil, nil)
	for _, e := range all {
		switch {
		case e.isBranch:
			err = r.walk(e.child, visit)
		case e.isBucket:
			err = visit(e.key, nil)
		default:
			err = visit(e.key, e.value)
		}
		if err != nil {
			break
		}
	}
	return err
}
