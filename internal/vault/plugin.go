package vault

import (
	"errors"
	"fmt"
	"strings"

	"filippo.io/age"
	"filippo.io/age/plugin"

	"bastide/internal/input"
)

// parseIdentities reads the keys of an identity file. Its errors quote nothing.
func (k Keys) parseIdentities(data []byte) ([]age.Identity, error) {
	text, err := input.Text(data)
	if err != nil {
		return nil, errors.New("it is not text")
	}
	var all []age.Identity
	for i, line := range strings.Split(string(text), "\n") {
		var found []age.Identity
		switch line = strings.TrimSpace(line); {
		case line == "", strings.HasPrefix(line, "#"):
		case strings.HasPrefix(line, "AGE-PLUGIN-"):
			var id *plugin.Identity
			id, err = plugin.NewIdentity(line, k.pluginUI())
			found = []age.Identity{pluginIdentity{id}}
		default:
			found, err = age.ParseIdentities(strings.NewReader(line))
		}
		if err != nil {
			return nil, fmt.Errorf("line %d is damaged, or is not a key (AGE-SECRET-KEY-1... or AGE-PLUGIN-...)", i+1)
		}
		all = append(all, found...)
	}
	if len(all) == 0 {
		return nil, errors.New("it has no key (AGE-SECRET-KEY-1... or AGE-PLUGIN-...)")
	}
	return all, nil
}

// PublicKeyIn is the recipient of the first key in an identity file that needs no plug-in. It is empty if there is
// none.
func PublicKeyIn(identityFile []byte) string {
	all, _ := Keys{}.parseIdentities(identityFile)
	for _, id := range all {
		switch key := id.(type) {
		case *age.X25519Identity:
			return key.Recipient().String()
		case *age.HybridIdentity:
			return key.Recipient().String()
		}
	}
	return ""
}

// pluginIdentity is passed over if its plug-in is missing or fails, so that the next key gets its turn. age
// tries the keys without a plug-in first.
type pluginIdentity struct{ id *plugin.Identity }

func (p pluginIdentity) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	key, err := p.id.Unwrap(stanzas)
	switch {
	case err == nil, errors.Is(err, age.ErrIncorrectIdentity):
		return key, err
	case errors.As(err, new(*plugin.NotFoundError)):
		return nil, passedError(program(p.id.Name()) + " is not in PATH")
	}
	why := strings.TrimPrefix(strings.ReplaceAll(err.Error(), p.id.String(), "the identity"), p.id.Name()+" plugin: ")
	return nil, passedError(program(p.id.Name()) + " failed: " + why)
}

// passedError says why a key was passed over.
type passedError string

func (e passedError) Error() string { return string(e) }
func (passedError) Unwrap() error   { return age.ErrIncorrectIdentity }

// noMatch is errNoMatch with the reasons why keys were passed over.
func noMatch(none *age.NoIdentityMatchError) error {
	err := errNoMatch
	seen := map[passedError]bool{}
	for _, one := range none.Errors {
		if passed, is := errors.AsType[passedError](one); is && !seen[passed] {
			seen[passed] = true
			err = fmt.Errorf("%w; %w", err, passed)
		}
	}
	return err
}
