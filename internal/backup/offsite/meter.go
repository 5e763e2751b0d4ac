package offsite

import (
	"crypto/sha256"
	"encoding/hex"
	"hash"
	"io"
	"runtime/debug"
)

// meter measures what is written through it, and keeps the error of its writer.
type meter struct {
	to     io.Writer
	sum    hash.Hash
	size   int64
	failed error
}

func newMeter(to io.Writer) *meter { return &meter{to: to, sum: sha256.New()} }

func (m *meter) Write(p []byte) (n int, err error) {
	n, m.failed = m.to.Write(p)
	m.size += int64(n)
	_, _ = m.sum.Write(p[:n]) // never fails
	return n, m.failed
}

func (m *meter) digest() string { return hex.EncodeToString(m.sum.Sum(nil)) }

// watched keeps the error of its reader.
type watched struct {
	io.Reader
	failed error
}

func (w *watched) Read(p []byte) (int, error) {
	n, err := w.Reader.Read(p)
	if err != nil && err != io.EOF { // a broken connection wraps it
		w.failed = err
	}
	return n, err
}

// saveMemory collects garbage early until its result is called. Otherwise the heap grows to five times the buffers.
func saveMemory() (end func()) {
	before := debug.SetGCPercent(20)
	return func() { debug.SetGCPercent(before) }
}
