package chart

import (
	"regexp"
	"slices"
	"strings"
)

// Spot is a place where a random value ends up.
type Spot struct {
	Object Name
	Field  string
	Layers int // of base64 around the text, beyond that of a Secret
	Value  int // which value of the call is there: 1 is the key of a certificate
	// Before has expressions for the text that precedes the value. The first is the shortest that the
	// field has once, and each of the others is one word longer.
	Before []string
	After  string // the character that follows it; empty at the end
	Length int
	Block  int // a value in PEM is the block with this number, from 1
}

const pemBegin = "-----BEGIN "

var pemBlock = regexp.MustCompile(`(?s)` + pemBegin + `.*?-----END [A-Z ]+-----`)

// span is a part of a text.
type span struct{ from, to int }

func (s span) overlaps(other span) bool { return s.from < other.to && other.from < s.to }

// find returns where the spot's value is in the text of its field. Another version of the chart may have written
// that text, so find goes by the text around the value and not by its position.
func (s Spot) find(text string) (at span, found bool) {
	if s.Block > 0 {
		blocks := pemBlock.FindAllStringIndex(text, -1)
		if len(blocks) < s.Block {
			return at, false
		}
		return span{blocks[s.Block-1][0], blocks[s.Block-1][1]}, true
	}
	for _, before := range s.Before {
		matches := regexp.MustCompile(before).FindAllStringIndex(text, 2)
		if len(matches) != 1 {
			continue
		}
		at = span{matches[0][1], len(text)}
		rest := text[at.from:]
		if at.from == 0 && s.After == "" {
			return at, rest != ""
		}
		rest, _, _ = strings.Cut(rest, "\n")
		if s.After != "" && len(rest) > s.Length && rest[s.Length:s.Length+1] == s.After &&
			!strings.ContainsAny(rest[:s.Length], " \"'") {
			rest = rest[:s.Length] // the value can have that character too
		} else if s.After != "" {
			rest, _, _ = strings.Cut(rest, s.After)
		}
		at.to = at.from + len(rest)
		return at, rest != ""
	}
	return at, false
}

// word matches a run of characters without separators. A random value is a word, or a part of one.
var word = regexp.MustCompile(`[^\s"',;:@&]+`)

// spans returns the parts of text that differ from other. It compares word by word if both have the same number of
// words, and as a whole otherwise.
func spans(other, text string) []span {
	if other == text {
		return nil
	}
	theirs := word.FindAllStringIndex(other, -1)
	ours := word.FindAllStringIndex(text, -1)
	if len(theirs) != len(ours) {
		theirs = [][]int{{0, len(other)}}
		ours = [][]int{{0, len(text)}}
	}
	var out []span
	for i, at := range ours {
		a, b := other[theirs[i][0]:theirs[i][1]], text[at[0]:at[1]]
		if a == b {
			continue
		}
		from := 0
		to := len(b)
		for from < min(len(a), len(b)) && a[from] == b[from] {
			from++
		}
		for to > from && len(b)-to < len(a)-from && a[len(a)-1-(len(b)-to)] == b[to-1] {
			to--
		}
		// Two random values can begin or end alike by chance, so the span also takes in a few equal characters.
		head := alike.FindString(b[to:])
		tail := reverse(alike.FindString(reverse(b[:from])))
		out = append(out, span{at[0] + from - len(strings.TrimLeft(tail, "=")), at[0] + to + len(head)})
	}
	return out
}

// alike matches the last few characters of a word, which two random values can share by chance or as base64 padding.
var alike = regexp.MustCompile(`^[A-Za-z0-9]{0,4}(=+$|\b|$)`)

func reverse(s string) string {
	out := []byte(s)
	slices.Reverse(out)
	return string(out)
}

// piece is a word of the text before a value, or another random value.
var piece = regexp.MustCompile(`\x00|\w+`)

// extraAnchorWords is how many longer anchors Spot.Before has after the shortest one that is unique.
const extraAnchorWords = 8

// anchors returns regular expressions for the text before the value that begins at from; see Spot.Before. In them, any
// word matches where another random value is.
func anchors(text string, random []span, from int) []string {
	before, last := "", 0
	for _, s := range random {
		if s.to <= from {
			before, last = before+text[last:s.from]+"\x00", s.to
		}
	}
	before += text[last:from]
	expression := func(s string) string {
		return strings.ReplaceAll(regexp.QuoteMeta(strings.ToValidUTF8(s, "\x00")), "\x00", `\S+?`)
	}
	var out []string
	for _, at := range slices.Backward(piece.FindAllStringIndex(before, -1)) {
		if before[at[0]] == 0 {
			continue
		}
		anchor := `\b` + expression(before[at[0]:])
		if len(out) > 0 || len(regexp.MustCompile(anchor).FindAllStringIndex(text, 2)) == 1 {
			out = append(out, anchor)
		}
		if len(out) > extraAnchorWords {
			return out
		}
	}
	return append(out, `\A`+expression(before))
}
