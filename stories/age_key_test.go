package stories

import (
	"fmt"
	"os"

	"filippo.io/age"
)

// ageKey is a program of the scenes, for the tiers that do not need age-keygen. It writes a new key into a file, and
// prints its public half.
func ageKey(file string) int {
	identity, err := age.GenerateX25519Identity()
	if err == nil {
		err = os.WriteFile(file, []byte(identity.String()+"\n"), 0o600)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	fmt.Println(identity.Recipient())
	return 0
}
