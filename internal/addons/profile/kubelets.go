package profile

import (
	"strconv"
	"strings"

	"bastide/internal/estate"
)

// KubeletList is the ServiceAccount whose annotations say what the certificate of each kubelet may name.
const KubeletList = "kubelet-addresses"

// kubelet is an entry of KubeletList: a node, and the names and addresses that its certificate may have.
type kubelet struct{ Node, Names string }

// kubeletsOf returns an entry for each node. It takes the addresses from Scaleway, because a node can write any
// address into its own Node object. The list does not stop root on a node: with the join token, it can still pose as
// any other node. Nor does it affect certificates that were issued earlier.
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
	for _, n := range f.Spared {
		out = append(out, n.kubelet())
	}
	return out
}

// byteTable returns a CEL string that maps each byte, by index, to a character: to itself if it can occur in PEM,
// and to a question mark otherwise.
func byteTable() string {
	table := []byte(strings.Repeat("?", 256))
	for _, c := range []byte("\n +-./0123456789:=ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz") {
		table[c] = c
	}
	return strconv.Quote(string(table))
}
