package talosdisk

import (
	"bytes"
	"encoding/binary"
	"io"
	"strings"
	"unicode/utf16"
)

// Partition is an entry of any disk's partition table.
type Partition struct {
	Number int
	Name   string
	Size   int64
	Start  int64
}

// Partitions reads a disk's GUID partition table. A disk without one has none.
func Partitions(disk io.ReaderAt) []Partition {
	b := make([]byte, (2+tableLBAs)*sector)
	if _, err := disk.ReadAt(b, 0); err != nil || !bytes.HasPrefix(b[sector:], []byte("EFI PART")) {
		return nil
	}
	var out []Partition
	for n := range entryCount {
		e := b[2*sector+n*entrySize:][:entrySize]
		if bytes.Equal(e[:16], make([]byte, 16)) {
			continue
		}
		name := make([]uint16, 36)
		for i := range name {
			name[i] = binary.LittleEndian.Uint16(e[56+2*i:])
		}
		first, last := binary.LittleEndian.Uint64(e[32:]), binary.LittleEndian.Uint64(e[40:])
		out = append(out, Partition{n + 1, strings.TrimRight(string(utf16.Decode(name)), "\x00"),
			int64(last-first+1) * sector, int64(first) * sector})
	}
	return out
}
