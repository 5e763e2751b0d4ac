package node

import (
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// argSet renders the flags of a program: Talos's own, and the configuration's under
// Talos's rules.
type argSet struct {
	values map[string][]string
	denied map[string]bool
	joined map[string]bool
	user   map[string]bool
}

func newArgs(own map[string]string) *argSet {
	a := &argSet{values: map[string][]string{}, denied: map[string]bool{}, joined: map[string]bool{}, user: map[string]bool{}}
	for k, v := range own {
		a.values[k] = []string{v}
	}
	return a
}

// deny forbids the configuration to set these flags.
func (a *argSet) deny(keys ...string) *argSet {
	for _, k := range keys {
		a.denied[k] = true
	}
	return a
}

// join lets the configuration add to the lists of these flags.
func (a *argSet) join(keys ...string) *argSet {
	for _, k := range keys {
		a.joined[k] = true
	}
	return a
}

// merge applies the configuration's extra arguments.
func (a *argSet) merge(extra map[string][]string) error {
	for k, v := range extra {
		switch {
		case a.denied[k]:
			return fmt.Errorf("extra arg %q is not allowed", k)
		case a.joined[k]:
			var list []string
			for _, part := range strings.Split(strings.Join(append(slices.Clone(a.values[k]), v...), ","), ",") {
				if part = strings.TrimSpace(part); part != "" && !slices.Contains(list, part) {
					list = append(list, part)
				}
			}
			a.values[k] = []string{strings.Join(list, ",")}
		default:
			a.values[k] = slices.Clone(v)
		}
		a.user[k] = true
	}
	return nil
}

// listenURL matches a URL with an IP address or localhost, which is what etcd can listen on.
var listenURL = regexp.MustCompile(`^(https?://)(?:[\d.]*|\[.*\]|localhost)(:\d+)$`)

// confine moves the URLs of a flag to the node's loopback address. The program runs on this host, where 0.0.0.0
// would be open to the network, and only one node could have the port. The program itself refuses a wrong URL.
func (a *argSet) confine(key string, loopback netip.Addr) {
	for i, list := range a.values[key] {
		urls := strings.Split(list, ",")
		for j, url := range urls {
			urls[j] = listenURL.ReplaceAllString(strings.TrimSpace(url), "${1}"+loopback.String()+"${2}")
		}
		slices.Sort(urls)
		a.values[key][i] = strings.Join(slices.Compact(urls), ",")
	}
}

// def sets a flag if the configuration did not.
func (a *argSet) def(key, value string) {
	if !a.user[key] {
		a.values[key] = []string{value}
	}
}

// flags returns the flags in alphabetical order.
func (a *argSet) flags() []string {
	var out []string
	for _, k := range slices.Sorted(maps.Keys(a.values)) {
		for _, v := range a.values[k] {
			out = append(out, "--"+k+"="+v)
		}
	}
	return out
}
