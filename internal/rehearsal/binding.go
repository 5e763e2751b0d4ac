package rehearsal

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/sim"
	"bastide/internal/vault"
)

// copyMarker is a file in the copy of an environment. It contains the path of the rehearsal's folder, so that the copy
// stays bound when it is moved. It is not a field of the estate file, because users copy that file back.
const copyMarker = ".bastide-simulated"

// Binding ties an environment to the region of the rehearsal that created it. A copy has the name and the project of
// the real estate, so its commands must not use the account of the shell.
type Binding struct {
	Dir    string // the rehearsal's folder
	Marker string // the file that binds the environment

	access sim.Access // empty if the region's folder is gone
}

// BindingOf returns the binding of an environment, or nil if no rehearsal created it. It searches the folders above
// too, because the copies of older releases contain no marker.
func BindingOf(env string) (*Binding, error) {
	start, err := physical(filepath.Dir(estate.FileOf(env)))
	if err != nil {
		return nil, err
	}

	b := search(start)
	if b == nil {
		return nil, nil
	}
	if !trusted(b.Marker, start) {
		return nil, outcome.Refuse(env+" cannot be used",
			b.Marker+" binds it to a rehearsal, and that file belongs to another user",
			"move the environment to a folder of your own")
	}

	b.access, _ = sim.ReadAccess(b.stage().Region) // a region without that file counts as ended
	if b.Running() {
		if err := os.WriteFile(b.scwConfig(), nil, 0o600); err != nil {
			return nil, noRoom(b.Dir, err)
		}
	}
	return b, nil
}

// search returns the nearest rehearsal that exists. If there is none, it returns the one that a marker names.
func search(start string) (found *Binding) {
	for dir := start; ; dir = filepath.Dir(dir) {
		if isRehearsal(dir) {
			return &Binding{Dir: dir, Marker: filepath.Join(dir, marker)}
		}

		file := filepath.Join(dir, copyMarker)
		if _, err := os.Lstat(file); err == nil && found == nil {
			text, _ := os.ReadFile(file) // an unreadable marker binds the copy to no region
			found = &Binding{Dir: strings.TrimSuffix(string(text), "\n"), Marker: file}
			if !filepath.IsAbs(found.Dir) {
				found.Dir = dir
			} else if isRehearsal(found.Dir) {
				return found
			}
		}

		if dir == filepath.Dir(dir) {
			return found
		}
	}
}

func isRehearsal(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, marker))
	return err == nil
}

// physical returns the absolute path of a folder without symbolic links, or that of the nearest one above it that
// exists.
func physical(dir string) (string, error) {
	if !filepath.IsAbs(dir) {
		current, err := syscall.Getwd() // os.Getwd could return a path with links
		if err != nil {
			return "", fmt.Errorf("finding the current folder: %w", err)
		}
		dir = filepath.Join(current, dir)
	}

	for {
		resolved, err := filepath.EvalSymlinks(dir)
		if err == nil || dir == filepath.Dir(dir) {
			return resolved, err
		}
		dir = filepath.Dir(dir)
	}
}

// trusted reports whether a marker belongs to the user, or to the owner of the environment. Otherwise another user
// could redirect commands with a marker in a shared folder such as /tmp.
func trusted(marker, env string) bool {
	ownerOf := func(info fs.FileInfo, err error) int {
		if err != nil {
			return -1
		}
		stat, _ := info.Sys().(*syscall.Stat_t)
		return int(stat.Uid)
	}

	owner := ownerOf(os.Lstat(marker))
	return owner == os.Geteuid() || owner == ownerOf(os.Stat(env))
}

// BindingOfShell returns the binding of the rehearsal whose env.sh the shell has sourced, or nil.
func BindingOfShell(getenv func(string) string) *Binding {
	identity := getenv(vault.IdentityVariable)
	if _, err := os.Stat(identity); err != nil {
		return nil
	}

	dir, err := physical(filepath.Dir(identity))
	if err != nil {
		return nil
	}

	if filepath.Base(dir) == peopleFolder {
		dir = filepath.Dir(dir)
	}
	if !isRehearsal(dir) {
		return nil
	}
	return &Binding{Dir: dir, Marker: filepath.Join(dir, marker)}
}

// scwConfig returns the path of an empty configuration file. /dev/null cannot serve, because newer versions of scw
// warn on standard output about a file that others may read.
func (b *Binding) scwConfig() string { return filepath.Join(b.Dir, "scw.yaml") }

func (b *Binding) stage() *Stage { return stageIn(b.Dir) }

// Equal reports whether two bindings lead to the same region. Either may be nil.
func (b *Binding) Equal(other *Binding) bool {
	if b == nil || other == nil {
		return b == other
	}
	return b.access == other.access
}

// Running reports whether the region still runs.
func (b *Binding) Running() bool { return b.access.Alive() }

// Script returns the path of the rehearsal's env.sh.
func (b *Binding) Script() string { return b.stage().Script }

// HasKeysOf reports whether an environment without a marker uses the rehearsal's throwaway keys.
func (b *Binding) HasKeysOf(e *estate.Estate) bool {
	bundle := vault.File{Path: filepath.Join(e.Dir, vault.FileName), Recipients: e.Recipients()}
	return bundle.IsFor(vault.Keys{IdentityFile: b.stage().identity})
}

// Environ returns the variables with which a command reaches the region and no account. current are those of the shell.
func (b *Binding) Environ(current []string) []string {
	if b.Running() && b.isUsedBy(current) {
		return b.withoutRealReplica(current)
	}

	own := b.stage().keyVariables()
	if b.Running() {
		own = b.regionVariables()
	}

	// The user may have chosen the throwaway key of another person.
	if identity := valueIn(current, vault.IdentityVariable); b.contains(identity) {
		own = append(own, vault.IdentityVariable+"="+identity)
	}

	isAWS := func(entry string) bool { return strings.HasPrefix(entry, "AWS_") }
	return append(slices.DeleteFunc(clean(current), isAWS), own...)
}

// regionVariables returns the variables that lead bastide, scw and Amazon's S3 clients to the region.
func (b *Binding) regionVariables() []string {
	return append(b.stage().Environ(b.access), "SCW_CONFIG_PATH="+b.scwConfig(),
		"AWS_ENDPOINT_URL="+b.access.S3, "AWS_ENDPOINT_URL_S3="+b.access.S3, "AWS_REGION="+b.access.Region,
		"AWS_ACCESS_KEY_ID="+b.access.AccessKey, "AWS_SECRET_ACCESS_KEY="+b.access.SecretKey)
}

// isUsedBy reports whether a shell already leads to the region. It may do so with another API key, or through a proxy.
func (b *Binding) isUsedBy(environ []string) bool {
	api := valueIn(environ, "SCW_API_URL")
	objects := valueIn(environ, "SCW_S3_ENDPOINT")
	hasAddresses := api == b.access.URL && objects == b.access.S3
	hasKey := valueIn(environ, "SCW_SECRET_KEY") == b.access.SecretKey

	return hasAddresses || (hasKey && api != "" && objects != "")
}

// withoutRealReplica removes the variables of a replica, unless they lead to the region's. env.sh sets them only if
// the file had a replica when the rehearsal began.
func (b *Binding) withoutRealReplica(environ []string) []string {
	endpoint := valueIn(environ, replicaVariables+"ENDPOINT")
	hasKey := b.access.ElsewhereSecret != "" && valueIn(environ, replicaVariables+"SECRET_KEY") == b.access.ElsewhereSecret
	if endpoint != "" && (endpoint == b.access.Elsewhere || hasKey) {
		return environ
	}

	return slices.DeleteFunc(slices.Clone(environ), func(entry string) bool {
		return strings.HasPrefix(entry, replicaVariables)
	})
}

// contains reports whether a file is inside the rehearsal's folder.
func (b *Binding) contains(file string) bool {
	if _, err := os.Stat(file); err != nil {
		return false
	}

	dir, err := physical(filepath.Dir(file))
	if err != nil {
		return false
	}
	own, err := physical(b.Dir)

	return err == nil && strings.HasPrefix(dir+"/", own+"/")
}

// Variables returns the names of the variables that decide which account and which keys a command uses.
func (b *Binding) Variables() []string {
	names := []string{"SCW_PROFILE", "AWS_PROFILE",
		replicaVariables + "ENDPOINT", replicaVariables + "ACCESS_KEY", replicaVariables + "SECRET_KEY"}
	for _, entry := range b.regionVariables() {
		name, _, _ := strings.Cut(entry, "=")
		names = append(names, name)
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// Preamble returns the lines that send a shell script's scw commands to the region. They end a script that cannot.
func (b *Binding) Preamble() string {
	return "# This environment belongs to a rehearsal, so the commands go to its simulated region.\n" +
		shell.Exports([]string{"SCW_PROFILE", "SCW_CONFIG_PATH=" + b.scwConfig()}) +
		`[ "${SCW_API_URL-}" = ` + shell.Word(b.access.URL) + " ] || . " + shell.Word(b.Script()) + " || exit 1\n"
}

// valueIn returns the last value of a variable.
func valueIn(environ []string, name string) string {
	for _, entry := range slices.Backward(environ) {
		if value, found := strings.CutPrefix(entry, name+"="); found {
			return value
		}
	}
	return ""
}

// mark binds the stage's copy of the environment, wherever it is moved.
func (s *Stage) mark() error {
	dir, err := filepath.Abs(s.Dir)
	if err != nil {
		return err
	}
	return writeFile(filepath.Join(s.Env, copyMarker), []byte(dir+"\n"))
}

// writeScript writes env.sh.
func (s *Stage) writeScript(access sim.Access) error {
	return os.WriteFile(s.Script, []byte(shell.Exports(s.Environ(access))), 0o600)
}
