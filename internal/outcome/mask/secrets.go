package mask

import (
	"cmp"
	"encoding/base64"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Secrets are values that rules have hidden, to remove them from messages that quote them. The zero
// value has none.
type Secrets struct {
	texts map[string]bool // false if it is removed only between quotes
	names map[string]bool // see Spare
}

// Learn adds the fields that Node has hidden.
func (s *Secrets) Learn(fields []Field) {
	for _, f := range fields {
		s.add(f.path, f.Was, f.Node.Value)
	}
}

// Join adds those of another.
func (s *Secrets) Join(other Secrets) {
	for text, anywhere := range other.texts {
		s.keep(text, anywhere)
	}
}

var (
	word    = regexp.MustCompile(`^([A-Za-z][a-z]{0,9}|[\d.]{1,5})$`)
	setting = regexp.MustCompile(`([\w.-]+)["']?\s*[:=]\s*["']?([^\s"',{}]+)`)
	token   = regexp.MustCompile(`[^\s"'{}\[\],;:=@&?]{8,}`)
	number  = regexp.MustCompile(`[A-Za-z].*\d|\d.*[A-Za-z]`)
	login   = regexp.MustCompile(`://[^\s/:]*:(\S+)@`)
)

// quotedOfLong is how many characters of a long value the errors about the file quote.
const quotedOfLong = 60

// add adds a value, and the parts of it that a message may quote alone. shown is what is left of it.
func (s *Secrets) add(path []string, value, shown string) {
	if _, notRange := netip.ParsePrefix(value); s == nil || value == Hidden || notRange == nil {
		return
	}
	sure := path[0] == "Secret" || suspect(path)
	part := func(text string, sure bool) {
		// A plain word, such as "info", would take the sense out of messages.
		if text = strings.TrimSpace(text); text != "" && !strings.Contains(shown, text) {
			s.keep(text, len(text) >= 4 && (sure || !word.MatchString(text)))
		}
	}
	part(value, sure)
	if r := []rune(value); len(r) > quotedOfLong {
		part(string(r[:quotedOfLong]), true)
	}
	if plain, err := base64.StdEncoding.DecodeString(value); err == nil && sure && utf8.Valid(plain) {
		value = string(plain)
		part(value, true)
	}
	for line := range strings.Lines(value) {
		if len(strings.TrimSpace(line)) >= 12 {
			part(line, false)
		}
	}
	for _, m := range setting.FindAllStringSubmatch(value, -1) {
		if named := suspect([]string{"", m[1]}); named || strings.HasPrefix(value, m[1]+"=") {
			part(m[2], named)
		}
	}
	for _, m := range login.FindAllStringSubmatch(value, -1) {
		part(m[1], true)
	}
	for _, t := range token.FindAllString(value, -1) {
		if number.MatchString(t) {
			part(t, false)
		}
	}
}

func (s *Secrets) keep(text string, anywhere bool) {
	if s.texts == nil {
		s.texts = map[string]bool{}
	}
	s.texts[text] = s.texts[text] || anywhere
}

// From removes the secrets from a message, as they are and as Go and JSON quote them.
func (s Secrets) From(message string) string {
	// If two begin at the same place, the longer one must win, or its end would show.
	longest := func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) }
	var pairs []string
	for _, text := range slices.SortedFunc(maps.Keys(s.texts), longest) {
		if s.names[text] {
			continue
		}
		quoted := strconv.Quote(text)
		if s.texts[text] {
			pairs = append(pairs, text, Hidden, quoted[1:len(quoted)-1], Hidden)
		} else {
			pairs = append(pairs, quoted, `"`+Hidden+`"`, "'"+text+"'", "'"+Hidden+"'")
		}
	}
	return Logins(s.replace(message, pairs))
}
