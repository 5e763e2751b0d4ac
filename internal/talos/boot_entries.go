package talos

import (
	"cmp"
	"context"
	"encoding/json"
	"path"
	"slices"
	"strings"

	"github.com/cosi-project/runtime/pkg/state"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/meta"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"

	"bastide/internal/estate"
	"bastide/internal/talos/reach"
)

// system is a Talos image that a node runs or can boot.
type system struct {
	Talos      string   `json:"talos"`
	Schematic  string   `json:"schematic,omitempty"` // empty if it is not known
	Extensions []string `json:"extensions,omitempty"`
	KernelArgs []string `json:"kernelArgs,omitempty"`
}

func systemOf(t estate.Talos) system {
	return system{Talos: t.Version, Schematic: t.SchematicID(), Extensions: t.Extensions, KernelArgs: t.KernelArgs}
}

func (r runs) system() system {
	return system{Talos: r.talos, Schematic: cmp.Or(r.schematic, estate.NoSchematic), Extensions: r.extensions,
		KernelArgs: r.kernelArgs}
}

func (s system) is(other system) bool {
	return s.Talos == other.Talos && (s.Schematic == other.Schematic || s.Schematic == "" || other.Schematic == "")
}

// matchesSchematic says whether the system's extensions and kernel arguments are the whole content of its schematic.
func (s system) matchesSchematic() bool {
	return estate.Talos{Extensions: s.Extensions, KernelArgs: s.KernelArgs}.SchematicID() == s.Schematic
}

// changesTo names what a node loses and gains when it boots another system.
func (s system) changesTo(next system) (lines []string) {
	if next.Schematic == "" {
		return nil
	}
	say := func(verb, what string, of, without []string, key func(string) string) {
		for _, name := range of {
			if !slices.ContainsFunc(without, func(other string) bool { return key(other) == key(name) }) {
				lines = append(lines, verb+" the "+what+" "+name)
			}
		}
	}
	say("takes away", "extension", s.Extensions, next.Extensions, path.Base)
	say("takes away", "kernel argument", s.KernelArgs, next.KernelArgs, strings.Clone)
	say("adds", "extension", next.Extensions, s.Extensions, path.Base)
	say("adds", "kernel argument", next.KernelArgs, s.KernelArgs, strings.Clone)
	return lines
}

// contents reads what the image has. An image of the Image Factory carries its schematic. Of others, only the
// short names of the extensions are known, unless the ID proves the full ones.
func contents(ctx context.Context, s *reach.Session, into *runs) error {
	list, err := reach.ResourcesOf[*runtime.ExtensionStatus](ctx, s)
	if err != nil {
		return err
	}
	var described schematicContents
	for e := range list.All() {
		switch m := e.TypedSpec().Metadata; m.Name {
		case "schematic":
			described = parseSchematic(imageSchematic{id: m.Version, text: m.ExtraInfo})
			into.schematic = described.withoutFirstConfig
			into.whole = m.Version
		case "modules.dep", "embedded-config": // Talos's imager adds them
		default:
			into.extensions = append(into.extensions, m.Name)
		}
	}
	if described.readable {
		into.extensions = slices.Clone(described.extensions)
		into.kernelArgs = slices.Clone(described.kernelArgs)
		return nil
	}
	official := into.system()
	official.Extensions = nil
	for _, name := range into.extensions {
		official.Extensions = append(official.Extensions, "siderolabs/"+name)
	}
	if official.matchesSchematic() {
		into.extensions = official.Extensions
	}
	return nil
}

// bootEntries are the two systems on a node's disk after an upgrade. Talos does not tell what the other one is, so
// bastide notes both in the META partition. That stays with the disk, and is readable without Kubernetes.
type bootEntries struct {
	Old  system `json:"old"`
	New  system `json:"new"`
	Boot string `json:"boot"` // during which the installer ran

	Rollback string `json:"rollback,omitempty"` // the boot during which the old system was chosen again
}

// entriesKey is one of the keys that Talos leaves to its users.
const entriesKey = meta.UserReserved3

// readBootEntries reads the note. It is empty if there is none. foreign says that the key has another use.
func readBootEntries(ctx context.Context, s *reach.Session) (e bootEntries, foreign bool, err error) {
	key, err := reach.ResourceOf[*runtime.MetaKey](ctx, s, runtime.MetaKeyTagToID(entriesKey))
	if state.IsNotFoundError(err) {
		return e, false, nil
	}
	if err != nil {
		return e, false, err
	}
	text := key.TypedSpec().Value
	if json.Unmarshal([]byte(text), &e) != nil || !strings.HasPrefix(text, `{"old":`) {
		return bootEntries{}, true, nil
	}
	return e, false, nil
}

func noteEntries(ctx context.Context, s *reach.Session, e bootEntries) error {
	text, err := json.Marshal(e)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, s.Limits.Send)
	defer cancel()
	_, err = s.Machine.MetaWrite(ctx, &machine.MetaWriteRequest{Key: entriesKey, Value: text})
	return s.Clean(err)
}

// noteEntries records the node's old and new system in META. It runs before the installer, which writes META too. Call
// undo if the installer wrote nothing. An upgrade does not depend on the note: without one, a rollback
// asks for the version.
func (u *upgrade) noteEntries(ctx context.Context, s *reach.Session) (undo func()) {
	before, foreign, err := readBootEntries(ctx, s)
	if err == nil && !foreign {
		err = noteEntries(ctx, s, bootEntries{Old: u.runs, New: systemOf(u.c.estate.Talos.For(u.node)), Boot: u.boot})
	}
	if err != nil || foreign {
		u.say("could not note its old system; a rollback will need --to " + u.runs.Talos)
		return func() {}
	}
	return func() {
		if err := noteEntries(ctx, s, before); err != nil {
			u.say("could not note that its disk is as before: " + err.Error())
		}
	}
}
