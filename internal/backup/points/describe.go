package points

import "bastide/internal/outcome/words"

// Describe counts the parts of a point in words.
func Describe(volumes, databases int) string {
	text := words.Count(volumes, "volume")
	if databases > 0 {
		text += " and " + words.Count(databases, "database")
	}
	return text
}

// Remains counts the parts that still exist.
func (p Point) Remains() string {
	return Describe(max(0, len(p.parts)-len(p.Databases)), len(p.Databases))
}
