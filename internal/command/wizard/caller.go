package wizard

import (
	"context"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/ui"
)

// caller stands among the admins' addresses for the address from which a command runs.
const caller = "caller"

func isCaller(word string) bool { return strings.EqualFold(word, caller) }

func (a answers) adminWords() []string { return strings.Fields(strings.ReplaceAll(a.Admin, ",", " ")) }

// AdmitsCaller reports whether the file gets admin.admitCaller.
func (a answers) AdmitsCaller() bool { return slices.ContainsFunc(a.adminWords(), isCaller) }

// HasAddressURL reports whether the file gets admin.addressUrl.
func (a answers) HasAddressURL() bool { return a.AddressURL != none }

func (*wizard) admins(context.Context) []ui.Choice {
	return []ui.Choice{placeholder, {Value: caller, Note: "no fixed address; each command admits its own while it runs"}}
}

// AcceptsShutDoor reports whether the user has chosen a bastion that is shut between commands.
func (a answers) AcceptsShutDoor() bool { return a.AdmitsCaller() && a.Mode != estate.ModePublic }

// callerTradeOff says what an estate gives up for admin.admitCaller. For a private estate, a comment in the file
// says what a shut bastion costs.
func callerTradeOff(e *estate.Estate) string {
	text := "while a command runs, it also admits everybody who shares its address, as in a hotel or on a hosted runner."
	if e.Public() {
		text += " They could configure a new node before bastide does. Even plan and status need an API key that can " +
			"change security groups, and kubectl needs bastide door."
	}
	if e.Admin.AddressURL == "" {
		text += " Give each command your address with --caller-address or BASTIDE_CALLER_ADDRESS."
	}
	return text
}
