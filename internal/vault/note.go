package vault

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"

	"filippo.io/age"

	"bastide/internal/estate"
)

// A note says in the clear what bastide has to know of a file without its key. It is a stanza in age's header, of a
// type that age and its plug-ins pass over. So it changes in one step with the file, and age still opens that.
type note struct {
	Holders []Holder `json:"holders"`
	Issued  *Issued  `json:"issued,omitempty"` // only of a person's credentials
	Former  Ledger   `json:"former,omitempty"` // the keys that have left the estate, or came back
}

const noteType = "bastide-note"

// Holder is a recipient of a file.
type Holder struct {
	Digest string `json:"digest"` // of the age key
	Name   string `json:"name"`   // in people, or else the beginning of the key
}

// ShortDigest stands for public texts that are compared.
func ShortDigest(texts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(texts, "\n")))
	return hex.EncodeToString(sum[:8])
}

func (f File) holders() (out []Holder) {
	for _, key := range f.Recipients {
		key = strings.TrimSpace(key)
		h := Holder{ShortDigest(key), key[:min(len(key), 14)] + "..."}
		if i := slices.IndexFunc(f.Team, func(p estate.Person) bool { return p.AgeKey == key }); i >= 0 {
			h.Name = f.Team[i].Name
		}
		out = append(out, h)
	}
	return out
}

// withNote makes the first recipient write the file's note.
func (f File) withNote(to []age.Recipient, ledger Ledger) ([]age.Recipient, error) {
	body, err := json.Marshal(note{f.holders(), f.issued, ledger.Changed()})
	if err == nil && len(to) > 0 {
		to[0] = noteWriter{to[0], &age.Stanza{Type: noteType, Body: body}}
	}
	return to, err
}

// noteWriter is a recipient that adds the note to its own stanzas.
type noteWriter struct {
	age.Recipient
	note *age.Stanza
}

func (n noteWriter) WrapWithLabels(key []byte) (stanzas []*age.Stanza, labels []string, err error) {
	if labelled, is := n.Recipient.(age.RecipientWithLabels); is {
		stanzas, labels, err = labelled.WrapWithLabels(key)
	} else {
		stanzas, err = n.Wrap(key)
	}
	return append(stanzas, n.note), labels, err
}

// header reads the header of an encrypted file. It is an age identity that decrypts nothing, because age shows the
// stanzas of a header only to identities.
type header struct {
	note *note // nil if the file has none
	keys int   // stanzas of recipients

	postQuantum bool // the stanzas are those of age's own post-quantum keys
}

func (h *header) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	for _, s := range stanzas {
		if n := new(note); s.Type == noteType && json.Unmarshal(s.Body, n) == nil {
			h.note = n
		} else if !strings.HasSuffix(s.Type, "grease") {
			h.keys++
			h.postQuantum = h.postQuantum || strings.HasPrefix(s.Type, "mlkem")
		}
	}
	return nil, age.ErrIncorrectIdentity
}

func headerOf(sealed []byte) (h header) {
	_, _ = unseal(sealed, []age.Identity{&h}) // it always fails; a damaged file has no keys
	return h
}

// Turnover is how the recipients of the bundle and the values differ from those of the estate file.
type Turnover struct {
	Have, Want   []string // names; Have is empty if the files do not tell
	Joined, Left []string
	// Untold says that a file of an older version has to be encrypted again. It tells only how many keys open it.
	Untold bool
}

// Due says whether the files have to be encrypted again.
func (t Turnover) Due() bool { return t.Untold || len(t.Joined)+len(t.Left) > 0 }

// Turnover compares the recipients of the bundle and the values with those of the estate file. It needs no key.
func (f File) Turnover() (Turnover, error) {
	var t Turnover
	bundle, err := f.Sealed()
	if err != nil {
		return t, err
	}
	values, err := f.Values().Encrypted()
	if err != nil {
		return t, err
	}
	want := f.holders()
	t.Want = namesBeyond(want, nil)
	for _, sealed := range [][]byte{values, bundle} {
		switch h := headerOf(sealed); {
		case h.note != nil:
			t.Have = namesBeyond(h.note.Holders, nil)
			t.Joined = append(t.Joined, namesBeyond(want, h.note.Holders)...)
			t.Left = append(t.Left, namesBeyond(h.note.Holders, want)...)
		case h.keys > 0 && (h.keys != len(want) || len(f.Team) > 0):
			t.Untold = true
		}
	}
	t.Joined = slices.Compact(slices.Sorted(slices.Values(t.Joined)))
	t.Left = slices.Compact(slices.Sorted(slices.Values(t.Left)))
	return t, nil
}

// namesBeyond names the holders whose keys the others lack.
func namesBeyond(all, others []Holder) (out []string) {
	for _, h := range all {
		if !slices.ContainsFunc(others, func(o Holder) bool { return o.Digest == h.Digest }) {
			out = append(out, h.Name)
		}
	}
	return out
}

// CanEncrypt says why this machine cannot encrypt to all recipients, if it cannot.
func (f File) CanEncrypt() error {
	_, missing, err := f.recipients()
	if err == nil && missing != nil {
		return missing
	}
	return err
}

// Keeps says whether the user who opened a bundle is still a recipient. Of a plug-in's key, only Rekey finds that out.
func (f File) Keeps(b *Bundle) bool {
	own := publicKeys(b.identities)
	return slices.ContainsFunc(f.Recipients, func(key string) bool { return own[strings.TrimSpace(key)] }) ||
		slices.ContainsFunc(b.identities, func(id age.Identity) bool { _, is := id.(pluginIdentity); return is })
}
