// Package bastide puts the changelog into the binary. A package can embed only the files in and below its own folder.
package bastide

import _ "embed"

// Changelog is the Markdown of CHANGELOG.md.
//
//go:embed CHANGELOG.md
var Changelog string
