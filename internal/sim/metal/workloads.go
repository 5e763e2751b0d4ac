//go:build linux

package metal

import (
	"os/exec"
	"strings"
)

// workloads are the images of the edge and of test pods, with the real programs. One whose program is missing
// cannot be pulled.
func (o Options) workloads() map[string]image {
	out := map[string]image{}
	for _, name := range EdgePrograms {
		file := o.Programs[name]
		if file == "" || name == pebble {
			continue
		}
		at := "/usr/local/bin/" + name
		one := image{entry: []string{at}, files: map[string]string{at: file}, alike: true}
		switch {
		case name == "busybox":
			one.entry = nil
			one.links = applets(file, at)
		case strings.HasPrefix(name, "cert-manager-"):
			one.user = "1000" // the chart asks for any user but root
		}
		out[name] = one
	}
	return out
}

// applets are the links by which busybox gets its commands.
func applets(file, at string) map[string]string {
	names, _ := exec.Command(file, "--list").Output() // without them, a pod names the command that it lacks
	links := map[string]string{}
	for name := range strings.FieldsSeq(string(names)) {
		links["/bin/"+name] = at
	}
	return links
}
