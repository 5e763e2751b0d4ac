package cli

import (
	"os"

	"bastide/internal/command/upgrade"
	"bastide/internal/estate"
	"bastide/internal/estate/checkout"
	"bastide/internal/outcome/advice"
)

// refuseEdit refuses upgrade --to in a temporary checkout, where the next job would find the old version again.
func refuseEdit(env string, o upgrade.Options, dry bool) error {
	if o.To == "" || dry {
		return nil
	}
	file := estate.FileOf(env)
	temporary, err := checkout.IsTemporary(os.Getenv, file, o.Approved != "")
	if err != nil || !temporary {
		return err
	}
	return checkout.Refusal(file, advice.Say("raise the version in a pull request, and leave out --to"))
}
