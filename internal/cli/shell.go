package cli

import "mvdan.cc/sh/v3/syntax"

// shellWord is a path as it stands in a command that the user pastes.
func shellWord(path string) string {
	if quoted, err := syntax.Quote(path, syntax.LangPOSIX); err == nil {
		return quoted
	}
	return path
}
