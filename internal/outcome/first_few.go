package outcome

import (
	"fmt"
	"strings"
)

// FirstFew joins at most so many names, and counts the others.
func FirstFew(names []string, most int) string {
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}
