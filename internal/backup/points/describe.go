package points

import "bastide/internal/ui"

// Describe counts the parts of a point in words.
func Describe(volumes, databases int) string {
	text := ui.Plural(volumes, "volume", "volumes")
	if databases > 0 {
		text += " and " + ui.Plural(databases, "database", "databases")
	}
	return text
}

// Remains counts the parts that still exist.
func (p Point) Remains() string {
	return Describe(max(0, len(p.parts)-len(p.Databases)), len(p.Databases))
}
