//go:build cluster || soak

package rescue_test

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"
	"golang.org/x/crypto/ssh"

	"bastide/internal/estate"
	"bastide/internal/image/factory"
	"bastide/internal/image/rescue"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/sim/baremetal"
	"bastide/internal/sim/hardware"
)

// lab is a server of the simulated region with two disks, and an Image Factory with a small image.
type lab struct {
	testing.TB
	all    *baremetal.Machines
	server hardware.Metal
	dir    string
	key    ssh.Signer
	layer  *rescue.Layer
	image  []byte
	packed []byte   // the compressed image; made from image if there is none
	cut    bool     // the Factory hangs up after 60 %
	lacks  []string // programs that the rescue system does not have

	freeSudo, keysIgnored, latePassword bool
	told                                string // the password that Scaleway tells
	uninstalled                         string // what happens to a rescue boot before an installation
	installs                            int
	moments, killAt                     int

	tags   []string
	booted bool   // from its disk
	dead   bool   // the rescue system never answers
	end    func() // interrupts the run
	tells  func(text string)
}

// labs numbers their addresses, because all labs accept the same password. Another process begins elsewhere.
var labs = func() (count *atomic.Int64) {
	count = new(atomic.Int64)
	count.Store(int64(os.Getpid()) << 8)
	return count
}()

func newLab(t testing.TB) *lab {
	l := &lab{TB: t, dir: t.TempDir(), tells: func(string) {}, told: password}
	l.all = baremetal.New(baremetal.Options{Dir: l.dir})
	t.Cleanup(func() { _ = l.all.Close() })
	_, private, err := ed25519.GenerateKey(rand.Reader)
	if err == nil {
		l.key, err = ssh.NewSignerFromKey(private)
	}
	if err != nil {
		t.Fatal(err)
	}
	number := labs.Add(1)
	address := [4]byte{127, 52, byte(number >> 8), byte(number)}
	l.server = hardware.Metal{Machine: hardware.Machine{ServerID: "a", Name: "edge-1", PublicIPs: []netip.Addr{netip.AddrFrom4(address)}},
		Disks: []hardware.MetalDisk{{Device: "sda", Kind: "SSD", SizeBytes: 1e12}, {Device: "sdb", Kind: "HDD", SizeBytes: 2e12}}}
	l.image = make([]byte, 9<<20) // with a hole
	_, _ = rand.Read(l.image[:1<<20])
	_, _ = rand.Read(l.image[8<<20:])
	web := httptest.NewServer(l)
	t.Cleanup(web.Close)
	e := &estate.Estate{Talos: estate.Talos{Version: "v1.14.1"}}
	env := map[string]string{factory.Variable: web.URL, rescue.PortVariable: strconv.Itoa(baremetal.SSHPort())}
	lookup := func(name string) (string, bool) { v, ok := env[name]; return v, ok }
	l.layer = &rescue.Layer{Estate: e, Cloud: l, LookupEnv: lookup, Signers: func() ([]ssh.Signer, error) { return []ssh.Signer{l.key}, nil },
		Talos: func() (estate.Talos, error) {
			t := e.Talos
			t.FirstConfig = "kind: HostnameConfig"
			return t, nil
		},
		Factory: func() (*factory.Factory, error) { return factory.New(factory.Options{LookupEnv: lookup}) },
		Step:    func(_, text string) { l.tells(text); l.moment() }, Reading: func(string) func(int64, int64) { return func(int64, int64) {} },
		Limits: rescue.Limits{Pause: time.Millisecond}}
	return l
}

// ServeHTTP is the Image Factory. It has only the image with the first configuration.
func (l *lab) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodPost {
		text, _ := io.ReadAll(r.Body)
		fmt.Fprintf(w, `{"id": "%x"}`, sha256.Sum256(text))
		return
	}
	want, _ := l.layer.Talos()
	if !strings.HasPrefix(r.URL.Path, "/image/"+want.SchematicID()) {
		http.NotFound(w, r)
		return
	}
	if strings.HasSuffix(r.URL.Path, "/v1.14.1/metal-amd64.raw.xz") {
		if z, err := xz.NewWriter(w); err == nil {
			_, err = z.Write(l.image)
			_ = errors.Join(err, z.Close()) // a bad image fails the run
		}
		return
	}
	if !strings.HasSuffix(r.URL.Path, "/v1.14.1/metal-amd64.raw.zst") {
		http.NotFound(w, r)
		return
	}
	packed := l.packed
	if packed == nil {
		z, _ := zstd.NewWriter(nil)
		packed = z.EncodeAll(l.image, nil)
	}
	w.Header().Set("Content-Length", strconv.Itoa(len(packed)))
	if l.cut {
		packed = packed[:len(packed)*6/10]
	}
	_, _ = w.Write(packed)
}

const password = "open sesame"

func (l *lab) Disk(context.Context, string) (blueprint.DiskNote, error) {
	note := blueprint.DiskNoteIn(l.tags)
	note.Installed = note.Blank && l.installs > 0
	return note, nil
}

func (l *lab) NoteDisk(_ context.Context, _ string, note blueprint.DiskNote) error {
	return l.change(func() { l.tags = note.Into(l.tags) })
}

// noted is the path in the tags.
func (l *lab) noted() string { return blueprint.DiskNoteIn(l.tags).Path }

// change is a call that changes something. The run may be killed before or after it.
func (l *lab) change(do func()) error {
	if l.moment() {
		return context.Canceled
	}
	do()
	if l.moment() {
		return context.Canceled
	}
	return nil
}

// moment counts the moments of a run, and kills it at one of them.
func (l *lab) moment() (killed bool) {
	l.moments++
	if l.moments == l.killAt {
		l.end()
	}
	return l.killAt > 0 && l.moments >= l.killAt
}

func (l *lab) Rescue(ctx context.Context, _ string, _ []string) (blueprint.RescueLogin, error) {
	if l.uninstalled == "refused" && l.installs == 0 {
		return blueprint.RescueLogin{}, blueprint.ErrNoRescue
	}
	l.booted, l.server.Swapped = false, !l.server.Swapped
	l.server.Rescue = &hardware.Rescue{User: "rescue", Lacks: l.lacks, FreeSudo: l.freeSudo}
	if l.uninstalled != "shut" || l.installs > 0 {
		l.server.Rescue.Password = password
		if !l.keysIgnored {
			l.server.Rescue.AuthorizedKeys = []string{string(ssh.MarshalAuthorizedKey(l.key.PublicKey()))}
		}
	}
	if !l.dead {
		l.all.PowerOn(l.server)
	}
	if l.latePassword {
		return blueprint.RescueLogin{User: "rescue"}, nil
	}
	return l.RescueLogin(ctx, "")
}

func (l *lab) RescueLogin(context.Context, string) (blueprint.RescueLogin, error) {
	return blueprint.RescueLogin{User: "rescue", Password: l.told}, nil
}

func (l *lab) InstallUbuntu(context.Context, string, []string) error {
	if l.installs > 0 {
		return nil
	}
	return l.change(l.install)
}

func (l *lab) install() {
	l.installs++
	installer := l.server
	installer.Installs = true
	l.all.PowerOn(installer)
}

func (l *lab) Boot(context.Context, string) error {
	l.booted = true
	return nil
}

// apply carries out the step once.
func (l *lab) apply(rule estate.MetalDisk) error {
	spec := blueprint.MetalDisk{Server: "metal-server/edge-1", Rule: rule, Talos: "v1.14.1"}
	known := plan.Live{Steps: map[string]plan.Observed{spec.Server: {CloudID: "a", Spec: blueprint.MetalServer{Address: l.server.PublicIPs[0]}}}}
	ctx, end := context.WithCancel(l.Context())
	defer end()
	l.end, l.moments = end, 0
	_, err := l.layer.Apply(ctx, plan.Action{Step: blueprint.Step{ID: "metal-disk/edge-1", Kind: blueprint.KindMetalDisk, Node: "edge-1", Spec: spec}}, known)
	return err
}

func (l *lab) file(disk string) string { return filepath.Join(l.dir, "baremetal", "a", "disks", disk) }

// put writes to a disk behind everybody's back.
func (l *lab) put(disk string, at int64, what []byte) {
	l.Helper()
	f, err := os.OpenFile(l.file(disk), os.O_RDWR, 0)
	if err == nil {
		_, err = f.WriteAt(what, at)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		l.Fatal(err)
	}
}

func (l *lab) read(disk string, at int64, length int) []byte {
	l.Helper()
	out := make([]byte, length)
	f, err := os.Open(l.file(disk))
	if err == nil {
		_, err = f.ReadAt(out, at)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		l.Fatal(err)
	}
	return out
}

var first = estate.MetalDisk{Path: "/dev/sda"}

// The image is on the disk, and nothing of what was there before. The next run does nothing.
func TestWrite(t *testing.T) {
	l := newLab(t)
	const state = 5 << 30 // where an old STATE could be
	l.tells = func(text string) {
		if strings.HasPrefix(text, "clearing") {
			l.put("sda", state, []byte("old"))
			l.put("sda", 4<<20, []byte("old"))
		}
	}
	if err := l.apply(first); err != nil {
		t.Fatal(err)
	}
	if !l.booted || l.noted() != "/dev/sda" || !bytes.Equal(l.read("sda", 0, len(l.image)), l.image) ||
		string(l.read("sda", state, 3)) != "\x00\x00\x00" {
		t.Errorf("booted %v, noted %q, or the disk has something else", l.booted, l.noted())
	}
	l.dead = true
	if err := l.apply(first); err != nil || !l.booted {
		t.Errorf("again: %v", err)
	}
}

// Without zstd, the rescue system unpacks another form of the image. Without curl, it gets one.
func TestWriteWithoutZstd(t *testing.T) {
	l := newLab(t)
	l.lacks, l.image = []string{"zstd", "curl"}, l.image[7<<20:8<<20+100<<10] // xz takes long to pack more
	if err := l.apply(first); err != nil || !bytes.Equal(l.read("sda", 0, len(l.image)), l.image) {
		t.Error(err)
	}
}

// The rescue system's zstd takes large windows and several frames. A damaged image never reaches the disk.
func TestFieldReport58FormsOfZstdOnMetal(t *testing.T) {
	l := newLab(t)
	var whole bytes.Buffer
	for _, part := range [][]byte{l.image[:5<<20], l.image[5<<20:]} {
		z, err := zstd.NewWriter(&whole, zstd.WithWindowSize(128<<20))
		if err == nil {
			_, err = z.Write(part)
			err = errors.Join(err, z.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	checksum := bytes.Clone(whole.Bytes())
	checksum[len(checksum)-1] ^= 1
	for _, bad := range [][]byte{checksum, append(bytes.Clone(whole.Bytes()), "<html>"...)} {
		l.packed = bad
		if err := l.apply(first); err == nil || !strings.Contains(err.Error(), "could not download") || l.noted() != "" {
			t.Errorf("%v, noted %q", err, l.noted())
		}
	}
	l.packed = whole.Bytes()
	if err := l.apply(first); err != nil || !bytes.Equal(l.read("sda", 0, len(l.image)), l.image) {
		t.Error(err)
	}
}

// failure is one way in which a disk is not written.
type failure struct {
	begin func(*lab)
	rule  estate.MetalDisk
	want  string // a part of the reason
	noted string
}

// Every failure says why, does not boot the disk, and the next run continues.
func TestFailures(t *testing.T) {
	for name, c := range map[string]failure{
		"two disks match":       {func(*lab) {}, estate.MetalDisk{Transport: "sata"}, "(1000 GB sata Simulated_SSD, now /dev/sda), disk SIM", ""},
		"too small":             {func(*lab) {}, estate.MetalDisk{MinSize: 3 * estate.TB}, "no disk matches", ""},
		"it never answers":      {func(l *lab) { l.dead, l.layer.Limits.Boot = true, time.Millisecond }, first, "did not answer within 1ms", ""},
		"no decompressor":       {func(l *lab) { l.lacks = []string{"xz", "zstd"} }, first, "the rescue system has neither zstd nor xz", ""},
		"the stream is cut":     {func(l *lab) { l.cut = true }, first, "could not download", ""},
		"the disk lost a byte":  {func(l *lab) { l.on("reading", func() { l.put("sda", 100, []byte("xyz")) }) }, first, "does not have what was written to it", "writing"},
		"no key is accepted":    {func(l *lab) { l.layer.Limits.Keys, l.uninstalled = time.Millisecond, "shut" }, first, "no key was accepted", ""},
		"a wrong password":      {func(l *lab) { l.told = "guess" }, first, "cannot become root", ""},
		"no password":           {func(l *lab) { l.told = "" }, first, "Scaleway tells no password", ""},
		"no curl":               {func(l *lab) { l.lacks = []string{"curl", "apt-get"} }, first, "has no curl, and cannot install it", ""},
		"killed while writing":  {func(l *lab) { l.on("writing", func() { l.end() }) }, first, "canceled", "writing"},
		"somebody else's Talos": {func(l *lab) { l.on("booting", l.strange) }, first, "has a Talos that bastide did not write", ""},
	} {
		t.Run(name, func(t *testing.T) { c.happens(t, name == "somebody else's Talos") })
	}
}

// The host key of a new boot is accepted. Another one within that boot ends the run.
func TestFieldReport54HostKey(t *testing.T) {
	failure{func(l *lab) { l.on("clearing", func() { l.all.PowerOn(l.server) }) }, first,
		"its SSH host key changed although it did not boot", "writing"}.happens(t, false)
}

// happens lets a run fail, and the next one succeed. again is --reinstall.
func (c failure) happens(t *testing.T, again bool) {
	l := newLab(t)
	c.begin(l)
	err := l.apply(c.rule)
	if err == nil || !strings.Contains(err.Error(), c.want) || l.booted || l.noted() != c.noted {
		t.Fatalf("%v, booted %v, noted %q", err, l.booted, l.noted())
	}
	l.dead, l.cut, l.lacks, l.tells, l.layer.Limits = false, false, nil, func(string) {}, rescue.Limits{Pause: time.Millisecond}
	l.layer.Wish.Again = again
	l.uninstalled = ""
	l.told = password
	if err := l.apply(first); err != nil || !l.booted || !bytes.Equal(l.read("sda", 0, len(l.image)), l.image) {
		t.Errorf("the next run: %v", err)
	}
}

// on does something once, when the layer says a word first.
func (l *lab) on(word string, do func()) {
	l.tells = func(text string) {
		if strings.HasPrefix(text, word) {
			l.tells = func(string) {}
			do()
		}
	}
}

// strange puts the partitions of an installed Talos on the second disk.
func (l *lab) strange() { l.talosOn("sdb") }

func (l *lab) talosOn(disk string) {
	l.all.PowerOn(l.server) // creates the disks
	table := make([]byte, 34*512)
	copy(table[512:], "EFI PART")
	entry := table[1024:]
	entry[0], entry[32], entry[40] = 1, 40, 50
	for i, r := range "STATE" {
		entry[56+2*i] = byte(r)
	}
	l.put(disk, 0, table)
}
