package retention

import (
	"slices"

	"bastide/internal/outcome/advice"
)

// Split divides the backups that the file gives up: those go that the recorded retention gives up too, and the others
// are spared.
func Split[B any](byFile, byRecord []B, id func(B) string) (going, spared []B) {
	for _, b := range byFile {
		if slices.ContainsFunc(byRecord, func(other B) bool { return id(other) == id(b) }) {
			going = append(going, b)
		} else {
			spared = append(spared, b)
		}
	}
	return going, spared
}

// KeptBeyond explains why some backups stay although a field of the file gives them up.
func KeptBeyond(field string, count int) string {
	return advice.Sayf("the estate's recorded retention keeps %d more than %s in this file; "+
		"update your checkout, or run `%s` if you mean to keep fewer", count, field, advice.Up()).Text
}
