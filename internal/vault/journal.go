package vault

import (
	"slices"
	"time"

	"bastide/internal/estate"
)

// SealJournalForTeam is SealJournal, and lets the team's operators read the journal too: a person on call has to know
// what was changed. age cannot mix post-quantum keys with others, and such a journal is only for the admins.
func (f File) SealJournalForTeam(plain []byte) ([]byte, error) {
	f = f.withoutLeavers()
	team := f
	team.Recipients = slices.Clone(f.Recipients)
	for _, p := range f.Team {
		if p.Role == estate.PersonOperator {
			team.Recipients = append(team.Recipients, p.AgeKey)
		}
	}
	if sealed, err := team.SealJournal(plain); err == nil {
		return sealed, nil
	}
	return f.SealJournal(plain)
}

// Unsealer decrypts a text with the user's age keys.
type Unsealer func(sealed []byte) ([]byte, error)

// JournalUnsealer opens journals for an admin or an operator, and refuses other people.
func (u *User) JournalUnsealer(now time.Time) (Unsealer, error) {
	bundle, credentials, err := u.Open(now)
	switch {
	case err != nil:
		return nil, err
	case credentials == nil:
		return bundle.Unseal, nil
	case credentials.Role != estate.PersonOperator:
		return nil, credentials.NeedsAdmin("the journals cannot be read", "only admins and operators can open them", u.People)
	}
	return func(sealed []byte) ([]byte, error) { return unsealAtMost(int64(len(sealed)), sealed, u.read) }, nil
}
