package maintain

import (
	"context"

	"bastide/internal/estate"
	"bastide/internal/operation/maintain/round"
	"bastide/internal/session"
)

// announce sends the result of a round to the receivers that the file names. s is nil if the file is broken, and e
// is then the last one that loaded.
func (k *Keeper) announce(context.Context, *session.Session, *estate.Estate, round.Result) {}
