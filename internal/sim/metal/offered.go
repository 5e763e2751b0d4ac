//go:build linux

package metal

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
)

// Image is an image that a test adds to a running region. If the region has one of that name, only the files count,
// and they replace some of its own.
type Image struct {
	Entry []string
	User  string
	Files map[string]string // of this machine, by their path in the image; their libraries are added
	Links map[string]string
	Texts map[string]string
}

// offers is the folder that describes such images. A file is named NAME, or NAME:TAG.
type offers string

func offersIn(region string) offers { return offers(filepath.Join(region, "offered-images")) }

// find returns the offered image with a name and a tag. own is the region's image of that name, if it has one.
func (o offers) find(name, tag string, own image) (image, bool) {
	if o == "" {
		return image{}, false
	}

	for _, file := range []string{name + ":" + tag, name} {
		var offered Image
		text, err := os.ReadFile(filepath.Join(string(o), filepath.Base(file)))
		if err == nil && json.Unmarshal(text, &offered) == nil {
			return offered.over(own), true
		}
	}
	return image{}, false
}

func (i Image) over(own image) image {
	if own.files == nil {
		return image{entry: i.Entry, user: i.User, files: i.Files, links: i.Links, texts: i.Texts}
	}

	own.files = maps.Clone(own.files)
	maps.Copy(own.files, i.Files)
	return own
}
