package ui

import (
	"encoding/json"
	"regexp"
	"strings"

	"bastide/internal/outcome/shell"
)

// toFill matches commands with the placeholder ENV, such as `bastide secrets restore ENV`.
var toFill = regexp.MustCompile(`\bbastide( [a-z][a-z-]*){1,2} ENV\b`)

// unnamed matches commands in backquotes that lack the environment, such as `bastide up`.
var unnamed = regexp.MustCompile("`bastide (up|upgrade|plan|status|doctor|destroy)`")

// inside matches commands that need the door.
var inside = regexp.MustCompile("`(talosctl -n|kubectl) ")

// asArgument quotes the environment for fillEnvironment.
func asArgument(environment string) string {
	if environment == "" {
		return ""
	}
	return shell.Path(environment)
}

// fillEnvironment completes the commands in a text, so that they can be pasted. If the command line
// named no environment, ENV stays.
func fillEnvironment(s, environment string) string {
	if environment == "" {
		return s
	}
	s = inside.ReplaceAllString(s, "`bastide door ENV -- $1 ")
	s = strings.ReplaceAll(s, "`bastide door ENV -- kubectl kustomize", "`kubectl kustomize") // it asks no cluster
	s = unnamed.ReplaceAllString(s, "`bastide $1 ENV`")
	return toFill.ReplaceAllStringFunc(s, func(command string) string {
		return strings.TrimSuffix(command, "ENV") + environment
	})
}

// escaped is a text as it appears inside a JSON string.
func escaped(s string) string {
	quoted, err := json.Marshal(s)
	if err != nil {
		return s // cannot happen for a string
	}
	return string(quoted[1 : len(quoted)-1])
}
