package offsite

import (
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"bastide/internal/store"
)

const stagedVariable = "BASTIDE_TEST_STAGED"

// BenchmarkCopy moves an exported volume to the replica, and lets rclone with its crypt backend do the same. Each runs
// as a process of its own, and the best of three turns counts. Run it where only loopback exists:
//
//	go test -c -o offsite.test ./internal/backup/offsite
//	unshare -rn sh -c 'ip link set lo up && ./offsite.test -test.run=NONE -test.bench=Copy -test.benchtime=1x'
//
// On two cores without SHA instructions (sha_ni in /proc/cpuinfo), it misses its bar; see docs/develop/benchmarks.md.
func BenchmarkCopy(b *testing.B) {
	for _, megabytes := range []int64{200, 2000} {
		b.Run(fmt.Sprint(megabytes, "MB"), func(b *testing.B) {
			w := worldAt(b, 1)
			staged := store.Staged{Store: w.bucket, Key: store.StagedExports + "volume.qcow2"}
			w.must(staged.Upload(b.Context(), megabytes*1e6, func(to io.Writer) error {
				_, err := io.CopyN(to, rand.Reader, megabytes*1e6)
				return err
			}))
			environ := append(w.rcloneRemotes(), stagedVariable+"="+staged.Key)
			var ours, theirs, peak float64
			for range 3 {
				out, took := w.timed(environ, os.Args[0], "-test.run=^TestCopierProcess$")
				ours = max(ours, float64(megabytes)/took)
				var kibibytes float64
				_, line, _ := strings.Cut(out, "VmHWM:")
				_, err := fmt.Sscan(line, &kibibytes)
				w.must(err)
				peak = max(peak, kibibytes*1024/1e6)
				_, took = w.timed(environ, "rclone", "copyto", "--ignore-times", "own:"+w.bucket.Name+"/"+staged.Key, "sealed:volume")
				theirs = max(theirs, float64(megabytes)/took)
			}
			b.ReportMetric(ours, "MB/s")
			b.ReportMetric(theirs, "rclone-MB/s")
			b.ReportMetric(peak, "peak-MB")
			if ours < 0.8*theirs || peak >= 200 {
				b.Errorf("%.0f MB/s in %.0f MB of memory, and rclone has %.0f MB/s", ours, peak, theirs)
			}
		})
	}
}

func (w *world) timed(environ []string, program string, args ...string) (output string, seconds float64) {
	cmd := exec.CommandContext(w.Context(), program, args...)
	cmd.Env = append(append(environ, w.environ...), "HOME="+w.TempDir())
	begun := time.Now()
	out, err := cmd.CombinedOutput()
	if err != nil {
		w.Fatalf("%s: %v: %s", program, err, out)
	}
	return string(out), time.Since(begun).Seconds()
}

func (w *world) rcloneRemotes() (environ []string) {
	remote := func(name string, settings ...string) {
		for _, setting := range settings {
			environ = append(environ, "RCLONE_CONFIG_"+name+"_"+setting)
		}
	}
	s3 := func(name, endpoint, region, key, secret string) {
		remote(name, "TYPE=s3", "PROVIDER=Other", "NO_CHECK_BUCKET=true", "ENV_AUTH=false", "ENDPOINT="+endpoint, "REGION="+region,
			"ACCESS_KEY_ID="+key, "SECRET_ACCESS_KEY="+secret)
	}
	s3("OWN", w.access.S3, "fr-par", w.access.AccessKey, w.access.SecretKey)
	s3("REPLICA", w.access.Elsewhere, "eu-west-1", w.session("fr-par", nil).Getenv("BASTIDE_REPLICA_ACCESS_KEY"), w.access.ElsewhereSecret)
	password, _ := w.timed(nil, "rclone", "obscure", rand.Text())
	remote("SEALED", "TYPE=crypt", "REMOTE=replica:copies/rclone", "PASSWORD="+strings.TrimSpace(password))
	return environ
}

// TestCopierProcess is the copier of the benchmark. It prints its use of memory.
func TestCopierProcess(t *testing.T) {
	key := os.Getenv(stagedVariable)
	if key == "" {
		t.Skip("BenchmarkCopy starts it")
	}
	w := withKeys(t, os.Environ())
	c, err := open(w.session("fr-par", nil))
	w.must(err)
	staged := store.Staged{Store: c.bucket, Key: key}
	size, err := staged.Size(t.Context())
	w.must(err)
	part, err := c.send(t.Context(), "point", "volume", "the volume", func(to io.Writer) error { return staged.Download(t.Context(), size, to) })
	if err != nil || part.Size == 0 {
		t.Fatalf("%+v: %v", part, err)
	}
	status, err := os.ReadFile("/proc/self/status")
	w.must(err)
	_, err = os.Stdout.Write(status)
	w.must(err)
}
