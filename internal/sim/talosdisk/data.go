package talosdisk

import (
	"bytes"
	"encoding/binary"
	"io"
)

// dataMark begins the last sector of a disk with data. The length of the data follows it.
const dataMark = "simulated volume"

// WithData creates the disk of a volume, which begins with its content.
func WithData(size int64, content []byte) *Image {
	i := &Image{size: size}
	i.add(0, content)
	i.add(size-sector, binary.BigEndian.AppendUint32([]byte(dataMark), uint32(len(content))))
	return i
}

// Data returns the content of such a disk, and nil for any other.
func Data(disk *QCOW2) ([]byte, error) {
	last, err := io.ReadAll(io.NewSectionReader(disk, max(0, disk.Size()-sector), sector))
	length, marked := bytes.CutPrefix(last, []byte(dataMark))
	if err != nil || !marked || len(last) < sector {
		return nil, err
	}
	return io.ReadAll(io.NewSectionReader(disk, 0, int64(binary.BigEndian.Uint32(length))))
}
