package scaleway

import (
	"errors"
	"fmt"
	"strings"
	"sync"

	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"

	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/registry/v1"
	secret "github.com/scaleway/scaleway-sdk-go/api/secret/v1beta1"
)

// foundServices is what the listings of the small services gave.
type foundServices struct {
	edgeIPs    []*lb.IP
	namespaces []*registry.Namespace
	secrets    []*secret.Secret
	deleted    []*secret.Secret // scheduled for deletion, with their names still
	zones      []*zone
	buckets    []*bucket

	leftOut UnreadProducts

	mu     sync.Mutex
	unread []string // products that the key may not read and the file does not use
}

// optional accepts that the API key may not read a product that the file does not use.
// bastide tries anyway, to find what an earlier file left there. If it cannot read the
// product, it deletes nothing there and says so.
func (f *foundServices) optional(what string, used bool, err error) error {
	if used || !api.Forbidden(err) && !objects.Is(err, "AccessDenied") && !errors.Is(err, errNoObjects) {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.unread = append(f.unread, what)
	return nil
}

// unread says which products the key may not read.
func (r *reader) unread() {
	r.inv.Warnings = append(r.inv.Warnings, lostZoneLines(r.estate)...)
	for _, zone := range r.f.dark {
		r.inv.Warnings = append(r.inv.Warnings, fmt.Sprintf("%s did not answer; bastide does not know whether an earlier file put nodes there", zone))
	}
	for _, what := range r.f.unread {
		r.inv.Unread = append(r.inv.Unread, what)
		r.inv.Warnings = append(r.inv.Warnings,
			fmt.Sprintf("the API key may not read %s, so bastide cannot look there for resources "+
				"that were removed from the file", what))
	}
}

// inTheWay notes that something without the estate's mark has the place of a
// step, so that the step is refused and not made.
func (r *reader) inTheWay(step, why string) {
	r.inv.squatters[step] = why
}

// elses says that a resource is another estate's. Nobody is told how to take it over:
// destroy would delete that estate's data.
func (c *Cloud) elses(what, estate string) string {
	return fmt.Sprintf("%s belongs to the estate %s, and the file's name is %s; choose another name", what, estate, c.estate.Name)
}

// userTags leaves out bastide's own.
func userTags(tags []string) []string {
	var out []string
	for _, t := range tags {
		if !strings.HasPrefix(t, "bastide:") {
			out = append(out, t)
		}
	}
	return out
}

// nameTaken says that a creation was refused because the name is in use. Global
// names have a status of their own, secrets refuse their argument.
func nameTaken(err error) bool { return api.StatusOf(err) == 409 && !api.Busy(err) }
