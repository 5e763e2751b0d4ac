// Package bugs knows the public address of bastide, at which users report bugs.
//
// The file address.txt is the only place that has it. The file is empty until a publisher writes the web address
// of the repository into it. tools/release/build.sh reads the same file for the Debian package.
package bugs

import (
	_ "embed" // for address.txt
	"strings"
)

//go:embed address.txt
var address string

// Report is the advice for a failure that only a change of bastide can mend.
func Report() string { return "report this as a bug " + Where() }

// Where ends a sentence that asks for a report: it names the address, or else the only other recipient there is.
func Where() string { return where(address) }

func where(address string) string {
	address = strings.TrimSpace(address)
	if address == "" {
		return "to the distributor of your copy of bastide"
	}
	return "at " + address
}

// Manual is the address of a page of the manual. Without a public address, it is the page's path in the repository.
func Manual(page string) string { return manual(address, page) }

func manual(address, page string) string {
	if address = strings.TrimSpace(address); address == "" {
		return "docs/" + page
	}
	return strings.TrimSuffix(address, "/") + "/blob/HEAD/docs/" + page
}
