package team

import (
	"bastide/internal/plan"
	"bastide/internal/vault"
)

var SuspectKeys = suspectKeys

func (t *Layer) Access(known plan.Known) (vault.Access, bool) { return t.access(known) }
