package tenant

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/validation"

	"bastide/internal/estate"
)

// textsOf returns all texts of some characters, up to a length.
func textsOf(characters string, length int) []string {
	all := []string{""}
	for i := 0; len(all[i]) < length; i++ {
		for _, c := range characters {
			all = append(all, all[i]+string(c))
		}
	}
	return all
}

func TestNoNameHasTwoOwners(t *testing.T) {
	isLabel := func(text string) bool { return len(validation.IsDNS1123Label(text)) == 0 }
	namespaces := slices.DeleteFunc(textsOf("ab-", 4), func(name string) bool { return !isLabel(name) })
	wildcard := estate.EdgeHost{Name: "*.apps.example.org"}

	for _, label := range append(textsOf("ab-.", 4), textsOf("a-", 8)...) {
		parts := strings.Split(label, "--")
		readable := len(parts) <= 2 && isLabel(parts[0]) && isLabel(parts[len(parts)-1])

		for _, namespace := range namespaces {
			want := readable && namespace == parts[len(parts)-1]
			if got := OwnsSubdomain(namespace, label+wildcard.Suffix(), wildcard); got != want {
				t.Errorf("%s owns %s: %v, want %v", namespace, label, got, want)
			}
		}
	}
}
