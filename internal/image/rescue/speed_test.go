//go:build cluster || soak

package rescue_test

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/crypto/ssh"

	"bastide/internal/sim/baremetal"
	"bastide/internal/sim/talosdisk"
)

// BenchmarkDisk writes a sparse image as people do it by hand, and then as bastide does it, which also
// compares. Both write to the same new disk, which is a file.
func BenchmarkDisk(b *testing.B) {
	l := newLab(b)
	l.packed = fullSize(b)
	l.freeSudo = true
	f, err := l.layer.Factory()
	if err != nil {
		b.Fatal(err)
	}
	talos, _ := l.layer.Talos()
	talos.Image.Source = "raw.zst"
	byHand := fmt.Sprintf("set -o pipefail; curl -fsSL '%s' | zstd -dc | sudo dd of=/dev/sda bs=4M", f.Image(talos))
	var hand, own time.Duration
	var written int64
	for b.Loop() {
		l.tags = nil
		if _, err := l.Rescue(b.Context(), "", nil); err != nil {
			b.Fatal(err)
		}
		l.blank()
		began := time.Now()
		l.command(byHand)
		hand += time.Since(began)
		l.blank()
		began = time.Now()
		if err := l.apply(first); err != nil {
			b.Fatal(err)
		}
		own += time.Since(began)
		written += l.allocated()
	}
	b.ReportMetric(hand.Seconds()/float64(b.N), "s-by-hand")
	b.ReportMetric(own.Seconds()/float64(b.N), "s-bastide")
	b.ReportMetric(hand.Seconds()/own.Seconds(), "times-faster")
	b.ReportMetric(float64(written)/float64(b.N)/float64(talosdisk.Size), "written/image")
	b.ReportMetric(0, "ns/op")
}

// fullSize is an image with as much content as a real one, ten times that of the region's: 160 MiB in
// each of two boot partitions.
func fullSize(b *testing.B) []byte {
	b.Helper()
	var packed bytes.Buffer
	z, err := zstd.NewWriter(&packed)
	if err != nil {
		b.Fatal(err)
	}
	for at := range talosdisk.Size >> 20 {
		part := make([]byte, 1<<20)
		if at%2000 >= 1 && at%2000 <= 160 && at < 4000 {
			_, _ = rand.Read(part)
		}
		if _, err := z.Write(part); err != nil {
			b.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		b.Fatal(err)
	}
	return packed.Bytes()
}

// blank empties the disk, and waits until this machine has written what it owes to its own.
func (l *lab) blank() {
	l.Helper()
	for _, size := range []int64{0, l.server.Disks[0].SizeBytes} {
		if err := os.Truncate(l.file("sda"), size); err != nil {
			l.Fatal(err)
		}
	}
	syscall.Sync()
}

// allocated is how many bytes of the disk were written.
func (l *lab) allocated() int64 {
	l.Helper()
	info, err := os.Stat(l.file("sda"))
	if err != nil {
		l.Fatal(err)
	}
	return info.Sys().(*syscall.Stat_t).Blocks * 512
}

// command runs a command in the rescue system.
func (l *lab) command(text string) {
	l.Helper()
	client, err := ssh.Dial("tcp", fmt.Sprintf("%s:%d", l.server.PublicIPs[0], baremetal.SSHPort()),
		&ssh.ClientConfig{User: "rescue", Auth: []ssh.AuthMethod{ssh.PublicKeys(l.key)}, HostKeyCallback: ssh.InsecureIgnoreHostKey()})
	if err != nil {
		l.Fatal(err)
	}
	defer client.Close()
	session, err := client.NewSession()
	if err != nil {
		l.Fatal(err)
	}
	if out, err := session.CombinedOutput(text); err != nil {
		l.Fatalf("%s: %v\n%s", text, err, out)
	}
}
