package blueprint

import (
	"strings"

	"bastide/internal/estate"
)

// ImageObject is the nodes' disk image, as a qcow2 file in the estate's bucket. Scaleway imports
// it.
type ImageObject struct {
	Bucket    string
	Key       string
	Talos     string // its version
	Schematic string // ID of the extensions and kernel arguments
	Source    string // the format of the download; not compared if the file exists
	Arch      string // empty for amd64, or estate.ARM; the name has it too
}

// Snapshot is the block snapshot that root volumes are created from.
type Snapshot struct {
	Name      string
	Zone      string
	Object    string // step
	Talos     string
	Schematic string
	Size      estate.Size // of the disk; 0 if it is not known yet, and never compared
	Adds      string      // the extensions that it has besides talos.extensions, for people; never compared
}

// Tags that say what is in a snapshot. Its name is only a label for people.
const (
	TagTalos     = "bastide:talos="
	TagSchematic = "bastide:schematic="
	TagDigest    = "bastide:digest="   // of the file's content, see image.Result
	TagEncrypted = "bastide:encrypted" // of a volume that Talos encrypts; see TagKeyServer
	TagArch      = "bastide:arch="     // only of images that are not for amd64
)

// ImageTags are the tags of a snapshot with an image, whose content has a digest.
func ImageTags(estateName string, step Step, arch, digest string) []string {
	s := step.Spec.(Snapshot)
	tags := append(Tags(estateName, step), TagTalos+s.Talos, TagSchematic+s.Schematic, TagDigest+digest)
	if arch != "" {
		tags = append(tags, TagArch+arch)
	}
	return tags
}

// ImagePrefix is the folder of images in the estate's bucket.
const ImagePrefix = "images/"

// shortID is the length of a schematic's ID in names. Tags have the whole ID.
const shortID = 12

// ImageFor is the name of an image for a processor. That of amd64 is the plain name.
func ImageFor(arch, talos, schematic string) string {
	if arch == "" {
		return ImageName(talos, schematic)
	}
	return ImageName(talos, schematic) + "-" + arch
}

// ImageOf is the name of a disk image.
func ImageOf(disk estate.Talos) string { return ImageFor(disk.Arch, disk.Version, disk.SchematicID()) }

// ImageName is the name of an image with this version and schematic.
func ImageName(talos, schematic string) string {
	return "talos-" + talos + "-" + schematic[:min(shortID, len(schematic))]
}

// ImageKey is the key of the image's file.
func ImageKey(name string) string { return ImagePrefix + name + ".qcow2" }

// image adds the nodes' image, unless the file names a snapshot. Another version, extension or
// kernel argument gives a new image next to the old one. Running nodes keep their volumes: to
// change their image, upgrade them.
func (b *builder) image() {
	t := b.e.Talos
	if !t.MakesImage() {
		return
	}
	nodes := b.e.PossibleNodes()
	for _, disk := range b.e.Disks() {
		id := disk.SchematicID()
		name := ImageOf(disk)
		object := b.g.add(Step{Kind: KindImageObject, Name: name, Spec: ImageObject{
			Bucket: b.e.BucketName(), Key: ImageKey(name), Talos: t.Version, Schematic: id, Source: t.Image.Source,
			Arch: disk.Arch,
		}})
		for _, n := range nodes {
			if n.Metal != nil || b.snapshots[b.boots(n)] != "" || !b.e.DiskOf(n).SameDisk(disk) {
				continue
			}
			label := b.in(n.Zone, name+"-"+b.e.Name)
			b.snapshots[b.boots(n)] = b.g.add(Step{Kind: KindSnapshot, Name: label, Needs: []string{object}, Spec: Snapshot{
				Name: label, Zone: n.Zone, Object: object, Talos: t.Version, Schematic: id,
				Adds: strings.Join(disk.Extensions[len(t.Extensions):], " and "),
			}})
		}
	}
}

// boots says which snapshot a node boots from: the one of its zone, processor and extensions.
func (b *builder) boots(n estate.Node) string {
	return n.Zone + " " + n.Arch() + " " + strings.Join(b.e.Talos.Of(n).Extensions, " ")
}

// rootVolume is the volume that a node boots from.
func (b *builder) rootVolume(n estate.Node) Step {
	s := Step{Kind: KindVolume, Name: n.Name, Node: n.Name,
		Spec: Volume{Name: n.Name, Zone: n.Zone, Size: n.Disk.Size, IOPS: n.Disk.IOPS, Snapshot: b.e.Talos.Snapshot,
			Image: b.snapshots[b.boots(n)]}}
	if from := b.snapshots[b.boots(n)]; from != "" {
		s.Needs = []string{from}
	}
	return s
}

func (ImageObject) Kind() Kind { return KindImageObject }
func (Snapshot) Kind() Kind    { return KindSnapshot }

func (s ImageObject) Attributes() []Attribute {
	return []Attribute{
		fixed("talos", s.Talos), fixed("schematic", s.Schematic), inPlace("source", s.Source), inPlace("bucket", s.Bucket),
		inPlace("key", s.Key),
	}
}

func (s Snapshot) Attributes() []Attribute {
	return []Attribute{routine("name", s.Name), fixed("zone", s.Zone), fixed("object", s.Object), fixed("talos", s.Talos),
		fixed("schematic", s.Schematic)}
}
