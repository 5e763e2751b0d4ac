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
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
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
