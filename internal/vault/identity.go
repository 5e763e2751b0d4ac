package vault

import (
	"bytes"
	"errors"

	"filippo.io/age"
	"filippo.io/age/armor"

	"bastide/internal/outcome"
	"bastide/internal/vault/keyvar"
)

// maxWorkFactor limits the cost of a passphrase: 2^20 takes 1 GiB of memory and some
// seconds, four times what age-keygen and age use (2^18). The library's own limit would
// allow 4 GiB.
const maxWorkFactor = 20

// identities reads the age identity, which can have a passphrase, or asks for one if none
// is given.
func (k Keys) identities() (found []age.Identity, _ error) {
	if k.read != nil {
		defer func() { *k.read = append(*k.read, found...) }()
	}
	if k.IdentityFile == "" {
		return k.asked()
	}
	name, text, err := k.given()
	if err != nil {
		return nil, err
	}
	if encrypted(text) {
		if text, err = k.open(name, text); err != nil {
			return nil, err
		}
	}
	identities, err := k.parseIdentities(text)
	if err != nil {
		return nil, outcome.Refuse(name+" is not an age identity", err.Error(), setIdentity)
	}
	return identities, nil
}

const setIdentity = "set " + IdentityVariable + " to your age key, or to the path of its file"

// given returns the identity in the variable or in the file that it names, and a name for messages.
func (k Keys) given() (name string, text []byte, err error) {
	if err := keyvar.File(k.IdentityFile); err != nil {
		if text = keyvar.Key(k.IdentityFile); text == nil {
			return "", nil, outcome.Refuse("could not read the age identity in "+IdentityVariable, "", setIdentity).Because(err)
		}
		return "$" + IdentityVariable, text, nil
	}
	if text, err = readGiven(k.IdentityFile, maxSealed); err != nil {
		return "", nil, outcome.Refuse("could not read the age identity "+k.IdentityFile, "",
			"point "+IdentityVariable+" to a readable identity file").Because(err)
	}
	return k.IdentityFile, text, nil
}

func (k Keys) asked() ([]age.Identity, error) {
	missing := ""
	if k.missing != "" {
		missing = k.missing + " is missing; "
	}

	if k.Prompt == nil {
		return nil, outcome.Refuse("the secrets bundle cannot be decrypted",
			missing+IdentityVariable+" is not set and there is no terminal to ask on",
			"set "+IdentityVariable+" to your age key, or to the path of its file")
	}
	answer, err := k.Prompt(missing + "paste your age identity (AGE-SECRET-KEY-1...)")
	if err != nil {
		return nil, err
	}
	identities, err := k.parseIdentities([]byte(answer.Reveal()))
	if err != nil {
		return nil, outcome.Refuse("the secrets bundle cannot be decrypted", "what was typed is not an age identity",
			"paste the line that starts with AGE-SECRET-KEY-1, or set "+IdentityVariable)
	}
	return identities, nil
}

func (k Keys) open(name string, sealed []byte) ([]byte, error) {
	if k.Prompt == nil {
		return nil, outcome.Refuse("the age identity "+name+" cannot be used",
			"it is protected by a passphrase and there is no terminal to ask on",
			"run this on a terminal, or point "+IdentityVariable+" to an identity without a passphrase")
	}
	passphrase, err := k.Prompt("passphrase of " + name)
	if err != nil {
		return nil, err
	}
	identity, err := age.NewScryptIdentity(passphrase.Reveal())
	if err == nil {
		identity.SetMaxWorkFactor(maxWorkFactor)
		var plain []byte
		if plain, err = unseal(sealed, []age.Identity{identity}); err == nil {
			return plain, nil
		}
	}
	if err == nil {
		err = errors.New("wrong passphrase")
	}
	return nil, outcome.Refuse("the age identity "+name+" cannot be used", "", "check the passphrase").Because(err)
}

func encrypted(text []byte) bool {
	text = bytes.TrimSpace(text)
	return bytes.HasPrefix(text, []byte("age-encryption.org/")) || bytes.HasPrefix(text, []byte(armor.Header))
}
