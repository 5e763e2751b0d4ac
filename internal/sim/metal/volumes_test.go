//go:build linux

package metal

import (
	"errors"
	"io/fs"
	"os"
	"testing"
)

func TestAVolumeTakesItsFilesToAnotherServer(t *testing.T) {
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	a := attached(t.TempDir())
	must(a.PlugVolume("first", "v", nil))
	old, err := os.OpenRoot(a.device("first", "v")) // like a mount, it holds the folder and not its name
	must(err)
	const mode = fs.ModeDir | fs.ModeSetgid | 0o770
	must(old.Mkdir("d", 0o700), old.WriteFile("d/1", []byte("one"), 0o600), old.Symlink("d/1", "last"), old.Chmod(".", mode))
	content, err := a.ReadVolume("first", "v")
	must(err, a.UnplugVolume("first", "v"), a.PlugVolume("second", "v", content))

	if old.WriteFile("2", nil, 0o600) == nil || old.Remove("d/1") == nil {
		t.Error("the first server still changes the volume")
	}
	text, err := os.ReadFile(a.device("second", "v") + "/last")
	must(err, old.Close())
	info, err := os.Stat(a.device("second", "v"))
	must(err)
	if string(text) != "one" || info.Mode() != mode {
		t.Errorf("the second server reads %q in a folder with the mode %s", text, info.Mode())
	}
}

func TestContentThatIsNoArchiveGivesNoDevice(t *testing.T) {
	a := attached(t.TempDir())
	refused := a.PlugVolume("s", "v", []byte("1 2 3"))
	if _, err := a.ReadVolume("s", "v"); refused == nil || !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("plugging: %v; reading: %v", refused, err)
	}
}
