package snapshot

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	bolt "go.etcd.io/bbolt"
)

// The layout of a bbolt file, in bytes.
const (
	pageHeader   = 16 // ID, kind, number of elements, number of further pages
	elementSize  = 16
	bucketHeader = 16 // root page, sequence
	metaFreeList = 48
	metaTxID     = 64

	branchPage   = 0x01
	leafPage     = 0x02
	metaPage     = 0x04
	freeListPage = 0x10
)

var native = binary.LittleEndian // of amd64 and arm64

// pages checks the structure of a database before the library reads it. The library trusts every page: in a torn
// copy it can loop until the memory is full, and its own check panics in a goroutine that no caller can guard.
type pages struct {
	*pageReader
	used []bool
}

// checkPages makes sure that all pages form one sorted tree, or are free.
func checkPages(file io.ReaderAt, length int64, tx *bolt.Tx) error {
	size := int64(tx.DB().Info().PageSize)
	if size < 512 || tx.Size() < 2*size || tx.Size() > length {
		return fmt.Errorf("it needs %d bytes and has %d", tx.Size(), length)
	}
	p := pages{pageReader: &pageReader{file: file, size: uint64(size)}, used: make([]bool, tx.Size()/size)}
	p.used[0], p.used[1] = true, true
	if err := p.tree(uint64(tx.Cursor().Bucket().Root()), nil, nil); err != nil {
		return err
	}
	var list uint64
	meta := make([]byte, metaTxID+8)
	for id := range int64(2) {
		if _, err := file.ReadAt(meta, id*size); err != nil {
			return err
		}
		if native.Uint64(meta) != uint64(id) || native.Uint16(meta[8:]) != metaPage {
			return fmt.Errorf("page %d was overwritten", id)
		}
		if native.Uint64(meta[metaTxID:]) == uint64(tx.ID()) {
			list = native.Uint64(meta[metaFreeList:])
		}
	}
	if list != math.MaxUint64 { // a running etcd stores no such list
		return p.free(list)
	}
	return nil
}

// claim marks a page as used. It fails if the page does not exist, or if something else uses it.
func (p pages) claim(id uint64) error {
	switch {
	case id >= uint64(len(p.used)):
		return fmt.Errorf("page %d is behind its end", id)
	case p.used[id]:
		return fmt.Errorf("page %d is used twice", id)
	}
	p.used[id] = true
	return nil
}

// read claims a page, and returns it with the pages that continue it.
func (p pages) read(id uint64) ([]byte, error) {
	if err := p.claim(id); err != nil {
		return nil, err
	}
	page, more, err := p.first(id)
	if err != nil {
		return nil, err
	}
	if native.Uint64(page) != id {
		return nil, fmt.Errorf("page %d was overwritten", id)
	}
	for i := range more {
		if err := p.claim(id + 1 + i); err != nil {
			return nil, err
		}
	}
	return p.extend(page, id+1, more)
}

// tree checks a page and all below it. Its keys are at least low and less than high; nil is no limit.
func (p pages) tree(id uint64, low, high []byte) error {
	page, err := p.read(id)
	if err != nil {
		return err
	}
	defer p.release(page)
	all, err := elements(page, low, high)
	if err != nil {
		return fmt.Errorf("page %d %w", id, err)
	}
	for i, e := range all {
		switch {
		case e.isBranch && i+1 < len(all):
			err = p.tree(e.child, e.key, all[i+1].key)
		case e.isBranch:
			err = p.tree(e.child, e.key, high)
		case e.isBucket:
			err = p.bucket(e.value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// bucket checks a bucket. A small one has its only page inside the value.
func (p pages) bucket(value []byte) error {
	if len(value) < bucketHeader {
		return errors.New("a bucket was cut")
	}
	if root := native.Uint64(value); root != 0 {
		return p.tree(root, nil, nil)
	}
	all, err := elements(value[bucketHeader:], nil, nil)
	if err != nil {
		return fmt.Errorf("a bucket %w", err)
	}
	if slices.ContainsFunc(all, func(e element) bool { return e.isBranch || e.isBucket }) {
		return errors.New("a small bucket points to other pages")
	}
	return nil
}

// free checks that the list of free pages has exactly those that the tree does not use.
func (p pages) free(id uint64) error {
	page, err := p.read(id)
	if err != nil {
		return err
	}
	count := uint64(native.Uint16(page[10:]))
	list := page[pageHeader:]
	if count == math.MaxUint16 {
		count = native.Uint64(list)
		list = list[8:]
	}
	if native.Uint16(page[8:]) != freeListPage || count > uint64(len(list)/8) {
		return fmt.Errorf("page %d is not the list of free pages", id)
	}
	for i := range count {
		if err := p.claim(native.Uint64(list[8*i:])); err != nil {
			return err
		}
	}
	if lost := slices.Index(p.used, false); lost >= 0 {
		return fmt.Errorf("page %d is neither used nor free", lost)
	}
	return nil
}

type element struct {
	key, value         []byte
	child              uint64
	isBranch, isBucket bool
}

// elements are the entries of one page. The error continues a sentence about the page.
func elements(page, low, high []byte) ([]element, error) {
	if len(page) < pageHeader {
		return nil, errors.New("was cut")
	}
	kind := native.Uint16(page[8:])
	count := int(native.Uint16(page[10:]))
	if (kind != leafPage && (kind != branchPage || count == 0)) || pageHeader+count*elementSize > len(page) {
		return nil, errors.New("is not part of a tree")
	}
	all := make([]element, count)
	for i := range all {
		raw := page[pageHeader+i*elementSize:]
		e := &all[i]
		field := func(n int) uint64 { return uint64(native.Uint32(raw[4*n:])) }
		var at, key, value uint64 // where the key begins, and the lengths of the key and of its value
		e.isBranch = kind == branchPage
		if e.isBranch {
			at = field(0)
			key = field(1)
			e.child = native.Uint64(raw[8:])
		} else {
			at = field(1)
			key = field(2)
			value = field(3)
			e.isBucket = field(0)&1 != 0
		}
		if key == 0 || at+key+value > uint64(len(raw)) {
			return nil, errors.New("has an entry outside of it")
		}
		e.key = raw[at : at+key]
		e.value = raw[at+key : at+key+value]
		if bytes.Compare(e.key, low) < 0 || (high != nil && bytes.Compare(e.key, high) >= 0) ||
			(i > 0 && bytes.Compare(e.key, all[i-1].key) <= 0) {
			return nil, errors.New("has keys in the wrong order")
		}
	}
	return all, nil
}
