package vault

import (
	"slices"
	"time"

	"bastide/internal/estate"
)

// SealJournalForTeam is EncryptJournal, and lets the team's operators read the journal too: a person on call has to
// know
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
	if sealed, err := team.EncryptJournal(plain); err == nil {
		return sealed, nil
	}
	return f.EncryptJournal(plain)
}

// Decrypter decrypts a text with the user's age keys.
type Decrypter func(sealed []byte) ([]byte, error)

// JournalDecrypter opens journals for an admin or an operator, and refuses other people.
func (u *User) JournalDecrypter(now time.Time) (Decrypter, error) {
	bundle, credentials, err := u.Open(now)
	switch {
	case err != nil:
		return nil, err
	case credentials == nil:
		return bundle.Decrypt, nil
	case credentials.Role != estate.PersonOperator:
		return nil, credentials.NeedsAdmin("the journals cannot be read", "only admins and operators can open them", u.People)
	}
	return func(sealed []byte) ([]byte, error) { return unsealAtMost(int64(len(sealed)), sealed, u.read) }, nil
}
