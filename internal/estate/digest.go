package estate

import (
	"crypto/sha256"
	"fmt"

	"go.yaml.in/yaml/v4"
)

// digestOf identifies what a file says together with its bases. Comments, quotes and line ends do not count.
func digestOf(root *yaml.Node) string {
	sum := sha256.Sum256(appendValues(nil, root))
	return fmt.Sprintf("%x", sum[:8])
}

func appendValues(text []byte, n *yaml.Node) []byte {
	text = fmt.Appendf(text, "%q %d\n", n.Value, len(n.Content))
	for _, child := range n.Content {
		text = appendValues(text, child)
	}
	return text
}
