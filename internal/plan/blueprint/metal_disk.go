package blueprint

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"bastide/internal/estate"
)

// The tags in which a server of Elastic Metal has its DiskNote.
const (
	TagDisk         = "bastide:disk="
	tagDiskID       = "bastide:disk-id="
	tagDiskPosition = "bastide:disk-position="
	tagDiskAsked    = "bastide:disk-asked="
	// TagBlank is set when bastide orders the server, and removed before the server can have any data.
	TagBlank = "bastide:blank"
)

// DiskWriting is the Path of a note while bastide writes a disk.
const DiskWriting = "writing"

// DiskNote is what a server's tags say of its disks. Older tags have only Path.
type DiskNote struct {
	// Path is the name of the disk that the file asked for. It is empty before the first writing. Names
	// change between boots, so it identifies nothing.
	Path string
	// Asked is the position of that disk.
	Asked int
	// ID is the serial number or WWN of the disk with Talos.
	ID string
	// Position is the place of that disk, from 1, among the Of disks that could have it.
	Position, Of int
	// Blank says that bastide ordered the server, and that it has never had data.
	Blank bool
	// Installed says that a blank server has the Ubuntu that bastide asked for. It is in no tag.
	Installed bool
}

// DiskNoteIn reads a server's tags.
func DiskNoteIn(tags []string) DiskNote {
	value := func(key string) string {
		for _, t := range tags {
			if rest, ok := strings.CutPrefix(t, key); ok {
				return rest
			}
		}
		return ""
	}
	number := func(text string) int {
		n, _ := strconv.Atoi(text) // 0 is unknown
		return max(n, 0)
	}
	position, of, _ := strings.Cut(value(tagDiskPosition), "/")
	return DiskNote{Path: value(TagDisk), ID: value(tagDiskID), Position: number(position), Of: number(of),
		Asked: cmp.Or(number(value(tagDiskAsked)), number(position)), Blank: slices.Contains(tags, TagBlank)}
}

// Into returns a server's tags with this note in place of the one that they have.
func (n DiskNote) Into(tags []string) []string {
	out := slices.DeleteFunc(slices.Clone(tags), func(t string) bool {
		key, _, _ := strings.Cut(t, "=")
		return t == TagBlank || slices.Contains([]string{TagDisk, tagDiskID, tagDiskPosition, tagDiskAsked}, key+"=")
	})
	add := func(has bool, tag string) {
		if has {
			out = append(out, tag)
		}
	}
	add(n.Path != "", TagDisk+n.Path)
	add(n.ID != "", tagDiskID+n.ID)
	add(n.Position > 0, fmt.Sprintf("%s%d/%d", tagDiskPosition, n.Position, n.Of))
	add(n.Asked != n.Position, tagDiskAsked+strconv.Itoa(n.Asked))
	add(n.Blank, TagBlank)
	return out
}

// Written reports whether a disk has a complete Talos.
func (n DiskNote) Written() bool { return n.Path != "" && n.Path != DiskWriting }

// Serves reports whether the file still asks for the written disk. Sizes and models were checked when it was
// written.
func (n DiskNote) Serves(rule estate.MetalDisk) bool {
	return (rule.Path == "" || rule.Path == n.Path) &&
		(n.Position == 0 || slices.Contains([]int{0, n.Asked, n.Position}, rule.Position))
}

// Disk names the disk with Talos.
func (n DiskNote) Disk() string {
	if n.Position == 0 {
		return n.Path
	}
	name := fmt.Sprintf("disk %d of %d", n.Position, n.Of)
	if n.ID != "" {
		name += " (" + n.ID + ")"
	}
	return name
}

// RescueLogin opens one boot of a rescue system. Its password is a secret, and empty if Scaleway has not told it.
type RescueLogin struct{ User, Password string }

// String leaves the password out.
func (l RescueLogin) String() string { return l.User }

// ErrNoRescue is a rescue system that does not come or lets nobody in. Some evidence says that a server gets one
// only after an installation.
var ErrNoRescue = errors.New("the server has no rescue system to log in to")
