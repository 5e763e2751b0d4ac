package profile

import (
	"strconv"
	"strings"

	"bastide/internal/estate"
)

// KubeletList is the ServiceAccount whose annotations say what the certificate of each kubelet may name.
const KubeletList = "kubelet-addresses"

// kubelet is an entry of it.
type kubelet struct{ Node, Names string }

// kubeletsOf takes the addresses from Scaleway. A node can write any into its own object.
func kubeletsOf(e *estate.Estate, f Facts) (out []kubelet) {
	for _, n := range e.Nodes() {
		names := []string{n.Name, "(known-when-it-exists)"} // the policy passes over such a word
		if at, known := f.Own[n.Name]; known {
			names[1] = at.String()
		}
		if at, known := f.Public[n.Name]; known && at != f.Own[n.Name] { // the cloud controller adds it
			names = append(names, at.String())
		}
		out = append(out, kubelet{n.Name, strings.Join(names, " ")})
	}
	return out
}

// byteTable is a text in CEL with a character for each byte: itself if PEM can have it, or else a question mark.
func byteTable() string {
	table := []byte(strings.Repeat("?", 256))
	for _, c := range []byte("\n +-./0123456789:=ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz") {
		table[c] = c
	}
	return strconv.Quote(string(table))
}
