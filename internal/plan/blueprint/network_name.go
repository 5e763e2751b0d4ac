package blueprint

import (
	"strings"

	"golang.org/x/net/publicsuffix"
)

// NetworkName returns the name for a new private network. Scaleway's resolver answers for the network's name itself,
// so a network called dev would hide every host under .dev from the nodes.
func NetworkName(estateName string) string {
	if IsTopLevelDomain(estateName) {
		return estateName + "-network"
	}
	return estateName
}

// IsTopLevelDomain reports whether the internet has a top-level domain of that name.
func IsTopLevelDomain(name string) bool {
	name = strings.ToLower(name)
	_, listed := publicsuffix.PublicSuffix(name)
	_, listedBelow := publicsuffix.PublicSuffix("co." + name) // some countries register only below a second level
	return !strings.Contains(name, ".") && (listed || listedBelow)
}
