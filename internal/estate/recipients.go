package estate

import (
	"cmp"
	"errors"
	"strings"

	"filippo.io/age"
	"filippo.io/age/plugin"
	"filippo.io/age/tag"

	"bastide/internal/outcome/advice"
)

// ParseRecipient reads an age public key as age does. It starts no plug-in; ui is used only later, when a plug-in's
// recipient encrypts.
func ParseRecipient(text string, ui *plugin.ClientUI) (age.Recipient, error) {
	switch key := strings.TrimSpace(text); {
	case strings.HasPrefix(key, "age1tag1"), strings.HasPrefix(key, "age1tagpq1"):
		return tag.ParseRecipient(key)
	case strings.HasPrefix(key, "age1") && !strings.HasPrefix(key, "age1pq1") && strings.Count(key, "1") > 1:
		return plugin.NewRecipient(key, ui)
	}
	all, err := age.ParseRecipients(strings.NewReader(text))
	if err != nil {
		return nil, err
	}
	if len(all) != 1 {
		return nil, errors.New("it holds more than one key")
	}
	return all[0], nil
}

// validateRecipients checks age recipients. age refuses to encrypt one file to
// post-quantum and classic keys together, because the weaker key would decide.
func (s *source) validateRecipients(recipients []string) {
	s.noEmpty("secrets.recipients", recipients, "an age public key")
	first := "" // the first key whose kind is known
	for i, text := range recipients {
		path := indexed("secrets.recipients", i)
		if !s.validateAgeKey(path, text) || !kindKnown(text) {
			continue
		}
		if first = cmp.Or(first, text); PostQuantum(first) != PostQuantum(text) {
			s.refuseMixed(path, text)
		}
	}
	s.noRepeat("secrets.recipients", recipients)
}

// keygen is the command that makes an age key which fits the estate. Quoting would keep a shell from expanding the ~.
var keygen = strings.Replace(advice.Bastide("secrets", "keygen", advice.Env, "FILE").String(), "FILE", "~/new.key", 1)

// refuseMixed cannot tell which of the keys is the new one, because that can stand first.
func (s *source) refuseMixed(path, key string) {
	what := "mixes post-quantum and classic keys: this one is classic, and an earlier one is not"
	if PostQuantum(key) {
		what = "mixes post-quantum and classic keys: this one is post-quantum, and an earlier one is not"
	}
	s.refuse(path, what, "age does not encrypt a file to both, because the weaker key would decide its security",
		"keep the keys that decrypt secrets.age now, and replace the one that you have added with one that `"+keygen+
			"` makes; to change the kind, replace the keys of all admins at once, with its flag --post-quantum")
}

// validateAgeKey refuses a text that is not one age public key, and says whether it is one.
func (s *source) validateAgeKey(path, text string) bool {
	if strings.Contains(text, "AGE-PLUGIN-") {
		s.refuse(path, "is the identity of an age plug-in", "it decrypts, and does not belong in a file that you commit",
			"write the age1... line that the plug-in prints as the recipient")
		return false
	}
	_, err := ParseRecipient(text, nil)
	if err != nil && text != "" {
		hint := "write a public key that starts with age1, such as `" + keygen + "` prints"
		if strings.HasPrefix(text, "ssh-") {
			hint = "an SSH key cannot be used here; write the public key that `" + keygen + "` prints"
		}
		s.refuse(path, quoted(text)+" is not an age public key", "secrets could not be encrypted to it", hint)
	}
	return err == nil
}

// kindKnown says whether PostQuantum can judge a key. Only a plug-in knows the kind of its keys.
func kindKnown(text string) bool {
	parsed, err := ParseRecipient(text, nil)
	_, ofPlugIn := parsed.(*plugin.Recipient)
	return err == nil && !ofPlugIn
}

// PostQuantum says whether a recipient is one of age's own post-quantum kinds.
func PostQuantum(recipient string) bool {
	return strings.Contains(recipient, "age1pq1") || strings.Contains(recipient, "age1tagpq1")
}

// Classic says whether a recipient is known not to be post-quantum.
func Classic(recipient string) bool { return kindKnown(recipient) && !PostQuantum(recipient) }
