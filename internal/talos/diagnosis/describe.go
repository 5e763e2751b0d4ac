package diagnosis

import (
	"cmp"
	"fmt"
	"strings"
)

// phrases describe one node, and several.
var phrases = map[Condition][2]string{
	Leaderless: {"etcd on %s sees no leader", ""},
	Stopped:    {"etcd on %s does not answer", ""},
	Starting:   {"%s is starting", "%s are starting"},
	Empty:      {"%s has no data of etcd", "%s have no data of etcd"},
	Off:        {"%s is off", "%s are off"},
	Silent:     {"%s does not answer", "%s do not answer"},
	DiskLeft:   {"the server of %s is gone, and its disk is left", "the servers of %s are gone, and their disks are left"},
	DiskLocked: {"the server of %s is gone, and no other can start from its disk yet",
		"the servers of %s are gone, and no others can start from their disks yet"},
	Gone: {"%s is gone with its disk", "%s are gone with their disks"},
}

// describe says which nodes are in these conditions, such as "cp-1 is off; cp-2 and cp-3 do not answer".
func (s State) describe(conditions ...Condition) string {
	var parts []string
	for _, c := range conditions {
		if names := s.In(c); len(names) > 0 {
			phrase := phrases[c][0]
			if len(names) > 1 {
				phrase = cmp.Or(phrases[c][1], phrase)
			}
			part := fmt.Sprintf(phrase, and(names))
			if why := s.node(names[0]).Locked.What; why != "" {
				part += " (" + why + ")"
			}
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, "; ")
}

// and lists names as a sentence does: "a, b and c".
func and(names []string) string {
	if last := len(names) - 1; last > 0 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return strings.Join(names, "")
}
