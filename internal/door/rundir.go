package door

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"bastide/internal/atomicfile"
	"bastide/internal/outcome"
)

// runDir is the private directory of one Run. It has the child's kubeconfig and
// talosconfig, and a note about the processes, so that a later run can recognise an
// abandoned one.
type runDir struct {
	dir  string
	note note
}

// note identifies processes. An ID alone is not enough, because IDs are reused.
type note struct {
	Owner      int    `json:"owner"`
	OwnerBorn  string `json:"ownerBorn"`
	Child      int    `json:"child,omitempty"`
	ChildBorn  string `json:"childBorn,omitempty"`
	ChildGroup bool   `json:"childGroup,omitempty"` // the child leads a process group
}

const noteFile = "owner.json"

// base is the directory of all runs of this user.
func base() string {
	return filepath.Join(os.TempDir(), "bastide-door-"+strconv.Itoa(os.Getuid()))
}

// openBase creates the base directory, or checks that it is ours: another user could have
// created it, because everybody can write to the temporary directory.
func openBase() (string, error) {
	dir := base()
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return "", fmt.Errorf("making a private directory: %w", err)
	}
	info, err := os.Lstat(dir)
	if err != nil {
		return "", fmt.Errorf("making a private directory: %w", err)
	}
	owner, ok := info.Sys().(*syscall.Stat_t)
	if !info.IsDir() || info.Mode().Perm() != 0o700 || !ok || int(owner.Uid) != os.Getuid() {
		return "", outcome.Refuse(dir+" cannot be used for secrets", "it is not a directory that only you can read",
			"find out who created it, remove it and run the command again")
	}
	return dir, nil
}

func newRunDir(estate string) (*runDir, error) {
	in, err := openBase()
	if err != nil {
		return nil, err
	}
	born, _ := processBorn(os.Getpid())
	l := &runDir{note: note{Owner: os.Getpid(), OwnerBorn: born}}
	for n := 0; ; n++ { // one process may hold several doors
		name := fmt.Sprintf("%s-%d", estate, os.Getpid())
		if n > 0 {
			name += fmt.Sprintf(".%d", n)
		}
		l.dir = filepath.Join(in, name)
		if err = os.Mkdir(l.dir, 0o700); !errors.Is(err, fs.ErrExist) {
			break
		}
	}
	if err == nil {
		err = l.save()
	}
	if err != nil {
		l.remove()
		return nil, fmt.Errorf("making a private directory: %w", err)
	}
	return l, nil
}

// put writes a file that only the user can read, and returns its path.
func (l *runDir) put(name string, content []byte) (string, error) {
	path := filepath.Join(l.dir, name)
	if err := os.WriteFile(path, content, 0o600); err != nil {
		return "", fmt.Errorf("writing a private file: %w", err)
	}
	return path, nil
}

// adopt notes the child process.
func (l *runDir) adopt(pid int, group bool) error {
	born, ok := processBorn(pid)
	if !ok {
		return nil // it has ended already
	}
	l.note.Child, l.note.ChildBorn, l.note.ChildGroup = pid, born, group
	return l.save()
}

func (l *runDir) save() error {
	text, err := json.Marshal(l.note)
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(l.dir, noteFile), text, 0o600) // Sweep must not read half a note
}

func (l *runDir) remove() { _ = os.RemoveAll(l.dir) }

// Sweep removes what a killed run of this estate left behind: its private directory and,
// if it still runs, its child program, whose proxy is gone. It does not touch running
// ones. It returns a sentence for each thing that it removed.
func Sweep(estate string) ([]string, error) {
	if _, err := os.Lstat(base()); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	in, err := openBase()
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(in)
	if err != nil {
		return nil, fmt.Errorf("looking for what earlier runs left: %w", err)
	}
	var swept []string
	for _, e := range entries {
		owner, ok := ownerOf(e.Name(), estate)
		if !ok {
			continue
		}
		said, err := sweepOne(filepath.Join(in, e.Name()), owner)
		if err != nil {
			return swept, err
		}
		swept = append(swept, said...)
	}
	return swept, nil
}

// ownerOf reads <estate>-<pid>[.<n>].
func ownerOf(name, estate string) (int, bool) {
	rest, ok := strings.CutPrefix(name, estate+"-")
	if !ok {
		return 0, false
	}
	rest, _, _ = strings.Cut(rest, ".")
	pid, err := strconv.Atoi(rest) // fails for estates whose name merely begins alike
	return pid, err == nil
}

func sweepOne(dir string, owner int) ([]string, error) {
	n := note{Owner: owner}
	if text, err := os.ReadFile(filepath.Join(dir, noteFile)); err == nil {
		_ = json.Unmarshal(text, &n)
	}
	if alive(n.Owner, n.OwnerBorn) {
		return nil, nil
	}
	var swept []string
	if n.Child > 0 && n.ChildBorn != "" && alive(n.Child, n.ChildBorn) {
		target := n.Child
		if n.ChildGroup {
			target = -n.Child
		}
		if err := syscall.Kill(target, syscall.SIGTERM); err == nil {
			swept = append(swept, fmt.Sprintf("stopped process %d, which a killed run had left behind", n.Child))
		}
	}
	if err := os.RemoveAll(dir); err != nil {
		return swept, fmt.Errorf("removing what a killed run left: %w", err)
	}
	return append(swept, "removed "+dir+", which a killed run had left behind"), nil
}

// alive says whether this very process runs. Without a known start time, a process with
// this ID counts as alive, because removing nothing is safe.
func alive(pid int, born string) bool {
	now, ok := processBorn(pid)
	return ok && (born == "" || now == born)
}
