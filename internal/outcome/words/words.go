// Package words writes the lists and numbers of messages. Every package may import it.
package words

import (
	"fmt"
	"strings"
)

// FirstFew joins the first names, and counts the others. It names a single further one, which takes no more room.
func FirstFew(names []string, most int) string {
	if len(names) <= most+1 {
		return strings.Join(names, ", ")
	}
	return AndMore(strings.Join(names[:most], ", "), len(names)-most)
}

// AndMore counts the items that a text leaves out, if there are any.
func AndMore(text string, more int) string {
	if more == 0 {
		return text
	}
	return fmt.Sprintf("%s and %d more", text, more)
}

// Plural returns a number with the right form of a phrase.
func Plural(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

// Count is Plural for a noun that takes an s.
func Count(n int, noun string) string { return Plural(n, noun, noun+"s") }

// MB writes the size of a file, in the decimal units in which Scaleway bills.
func MB(bytes int64) string { return fmt.Sprintf("%.1f MB", float64(bytes)/1e6) }

// GB writes the size of a volume.
func GB(bytes int64) string { return fmt.Sprintf("%.0f GB", float64(bytes)/1e9) }
