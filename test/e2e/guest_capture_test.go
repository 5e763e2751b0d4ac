//go:build linux && soak

package e2e

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"net/netip"
	"os"
	"syscall"
	"testing"
)

// capture is the part of a growing pcap file that is written after it was opened.
type capture struct {
	t    testing.TB
	file string
	from int64
}

func openCapture(t testing.TB, file string) capture {
	info, err := os.Stat(file)
	succeeds(t, err)
	return capture{t, file, info.Size()}
}

// traffic counts IPv4 packets.
type traffic struct {
	udp       map[uint16]int // by the port that they go to
	clearText int
	fragments int
	largest   int // in bytes
}

// with counts the packets from and to an address, and those of them that contain a text.
func (c capture) with(peer netip.Addr, text string) traffic {
	seen := traffic{udp: map[uint16]int{}}
	for packet := range c.packets {
		concernsPeer := bytes.Equal(packet[12:16], peer.AsSlice()) || bytes.Equal(packet[16:20], peer.AsSlice())
		if !concernsPeer {
			continue
		}

		seen.largest = max(seen.largest, len(packet))
		if bytes.Contains(packet, []byte(text)) {
			seen.clearText++
		}

		payload := packet[4*(packet[0]&0x0f):]
		isFragment := binary.BigEndian.Uint16(packet[6:])&0x3fff != 0
		if isFragment {
			seen.fragments++
		} else if packet[9] == syscall.IPPROTO_UDP {
			seen.udp[binary.BigEndian.Uint16(payload[2:])]++
		}
	}
	return seen
}

// packets yields each IPv4 packet, up to the one that qemu is still writing.
func (c capture) packets(yield func([]byte) bool) {
	const fileHeader, recordHeader, ethernetHeader = 24, 16, 14

	file, err := os.Open(c.file)
	succeeds(c.t, err)
	defer func() { _ = file.Close() }()
	at, err := file.Seek(fileHeader, io.SeekStart)
	succeeds(c.t, err)

	in := bufio.NewReader(file)
	for {
		var record struct{ Seconds, Microseconds, Saved, Sent uint32 }
		if binary.Read(in, binary.NativeEndian, &record) != nil {
			return
		}
		frame := make([]byte, record.Saved)
		if _, err := io.ReadFull(in, frame); err != nil {
			return
		}

		wanted := at >= c.from && binary.BigEndian.Uint16(frame[12:]) == syscall.ETH_P_IP
		if wanted && !yield(frame[ethernetHeader:]) {
			return
		}
		at += recordHeader + int64(len(frame))
	}
}
