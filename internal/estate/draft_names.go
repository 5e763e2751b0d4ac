package estate

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// droppedFields are about single nodes of the base, or have a default that follows from the estate's name.
var droppedFields = []string{
	"store.bucket", "talos.patches.nodes", "controlPlane.names", "frozen",
	"addons.cloudController.key", "addons.storage.key", "addons.secretsKey.key", "backup.etcd.key",
	"maintenance.pod.key",
}

// OwnNames replaces or removes the names in the base that two estates cannot share.
func (d *Draft) OwnNames() {
	for _, path := range droppedFields {
		if valueAtPath(d.base, path) != nil {
			d.put(path, mappingNode(removal, "delete"))
		}
	}
	for _, pool := range d.Base.Pools {
		if len(pool.Names) > 0 {
			item := mappingNode("name", pool.Name)
			item.Content = append(item.Content, textNode("names"), mappingNode(removal, "delete"))
			d.add("pools", item)
		}
	}
	d.renameField("addons.cloudController.prefix", d.ownName)
	d.renameField("services.registry.name", d.ownName)
	d.renameItems("services.buckets", d.ownName)
	d.renameSecrets()
	d.ownExclusions()
	d.renameField("dns.api", d.ownRecord)
	d.renameField("dns.edge", d.ownRecord)
	d.renameItems("edge.hosts", d.ownHost)
	for _, name := range d.Base.API.Names {
		d.add("api.names", textNode(d.ownHost(name)))
	}
}

func (d *Draft) renameField(path string, rename func(string) string) {
	if n := valueAtPath(d.base, path); n != nil && !isNull(n) && n.Value != "" {
		d.Set(path, rename(n.Value))
	}
}

// renameItems removes each item of a list of the base, and adds it again under another name.
func (d *Draft) renameItems(path string, rename func(string) string) {
	list := valueAtPath(d.base, path)
	if list == nil {
		return
	}
	for _, item := range asList(list).Content {
		if name := nameOf(item); name != "" {
			renamed := *item
			renamed.Content = slices.Clone(item.Content)
			renamed.Content[indexOfKey(item, "name")+1] = textNode(rename(name))
			d.add(path, mappingNode("name", name, removal, "delete"), &renamed)
		}
	}
}

// sharesProject reports whether the new estate is in the project of its base.
func (d *Draft) sharesProject() bool {
	own := valueAtPath(d.own, "scaleway.project")
	return own == nil || strings.EqualFold(own.Value, d.Base.Scaleway.Project)
}

// ownExclusions takes the base's own applications out of store.exclude, because their names might not resolve. The
// policy keeps out the application key of each estate anyway.
func (d *Draft) ownExclusions() {
	listed := d.Base.Store.Exclude
	own := d.name + "-objects"
	others := slices.DeleteFunc(slices.Clone(listed), func(name string) bool {
		return name == own || name == d.Base.ObjectsApplication() || name == d.Base.Name+"-storage"
	})
	if len(others) < len(listed) {
		d.SetList("store.exclude", append([]string{own}, others...))
	}
}

// renameSecrets renames the base's secrets in Secret Manager, unless the project keeps them apart. References to
// them, and to the passwords of the database, lead to those of the new estate.
func (d *Draft) renameSecrets() {
	renamed := map[string]string{}
	if d.sharesProject() {
		d.renameItems("services.secrets", func(name string) string {
			name = strings.TrimPrefix(name, "/")
			renamed[name] = d.ownName(name)
			return renamed[name]
		})
	}
	for _, name := range slices.Sorted(maps.Keys(d.Base.Secrets.Values)) {
		path := "secrets.values." + name + ".secretManager"
		source := strings.TrimPrefix(d.Base.Secrets.Values[name].SecretManager, "/")
		if rest, found := strings.CutPrefix(source, "bastide/"+d.Base.Name+"/"); found {
			d.Set(path, "bastide/"+d.name+"/"+rest)
		} else if own, found := renamed[source]; found {
			d.Set(path, own)
		}
	}
}

// swapName replaces the base's name where it is a word of the text, and says whether that changes the text.
func (d *Draft) swapName(text string) (string, bool) {
	word := regexp.MustCompile(`(^|[-._/])` + regexp.QuoteMeta(d.Base.Name) + `($|[-._/])`)
	swapped := word.ReplaceAllString(text, "${1}"+d.name+"${2}")
	return swapped, d.Base.Name != "" && swapped != text
}

// ownName turns both staging-uploads and uploads into prod-uploads.
func (d *Draft) ownName(name string) string {
	if own, swapped := d.swapName(name); swapped {
		return own
	}
	return d.name + "-" + name
}

// ownRecord takes a name that is relative to its zone. It turns both app.staging and app into app.prod.
func (d *Draft) ownRecord(name string) string {
	name = canonicalName(name)
	if name == "" || name == "@" {
		return d.name
	}
	if own, swapped := d.swapName(name); swapped {
		return own
	}
	return name + "." + d.name
}

// ownHost is ownRecord for a full name. Outside of dns.zone, the last two labels count as the zone.
func (d *Draft) ownHost(name string) string {
	name = canonicalName(name)
	labels := strings.Split(name, ".")
	zone := strings.Join(labels[max(0, len(labels)-2):], ".")
	if dns := d.Base.DNS; dns != nil && within(name, canonicalName(dns.Zone)) {
		zone = canonicalName(dns.Zone)
	}
	return d.ownRecord(strings.TrimSuffix(name, zone)) + "." + zone
}
