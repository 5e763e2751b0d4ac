package scaleway

import (
	"fmt"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"

	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/scaleway/api"
)

// The copies of a database outlive it, and lose the estate's tags so that none is taken for it later. They are still
// billed, so another tag keeps them in cost, status and destroy. No choice of the database reads that tag.

// tagLeftBy has the name of the estate whose deleted database has left this copy.
const tagLeftBy = "bastide:left-by="

// tagsOfLeftCopy are the tags that a copy gets before its original is deleted.
func tagsOfLeftCopy(c *Cloud, it Item) []string {
	tags := tagsOfCopy(it.tags)
	if it.Kind != blueprint.KindPostgres {
		return tags
	}
	return withTags(tags, tagLeftBy+c.estate.Name)
}

// isLeftBy reports whether an instance is such a copy, and no estate has taken it over since.
func isLeftBy(c *Cloud, i *rdb.Instance) bool {
	return tagged(i.Tags, tagLeftBy) == c.estate.Name && !ofSomeEstate(i.Tags) && !isHolder(i)
}

// leftCopies lists the copies that deleted databases of the estate have left.
func leftCopies(c *Cloud, f *found) (items []Item) {
	for _, i := range f.instances {
		if !isLeftBy(c, i) || api.Leaving(string(i.Status)) {
			continue
		}
		it := databaseItem(c, f, i)
		it.spare = spareCopy{what: "a copy of a deleted database", remove: c.removal(it.Kind, it.CloudID, it.Zone).Text}
		it.todo = fmt.Sprintf("the %s is %s, with %s; it costs %s euros a month; if you do not need its data, delete "+
			"it with `%s`; `%s` makes bastide forget it", called(string(it.Kind), it.Name, it.CloudID, it.Zone),
			it.spare.what, i.Engine, price.Monthly(it.Spec).Euros(2), it.spare.remove, retagger{c}.untagCommand(it))
		items = append(items, it)
	}
	return items
}
