package chart

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha3"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/template"
	"time"

	"golang.org/x/crypto/bcrypt"

	"bastide/internal/vault"
)

// randomFuncs replaces Helm's random functions during one rendering of a chart. Each call takes its value from a
// callSource, so the rendering can be repeated, and each call is recorded.
type randomFuncs struct {
	sourceOf  func(call int) callSource // gives the source for each call, by the number of the call
	clock     time.Time                 // the time that templates see
	now       time.Time                 // the actual time, for the expiry of certificates
	readClock bool                      // a template has read the clock
	calls     []recordedCall            // the calls so far
	// authorities are the certificate authorities that templates have created, by their certificate.
	authorities map[string]authority
	renew       []int // the calls that create an authority whose certificate in the cluster cannot be kept
}

func newRandomFuncs(sourceOf func(call int) callSource) *randomFuncs {
	return &randomFuncs{sourceOf: sourceOf, clock: clock, authorities: map[string]authority{}}
}

// recordedCall is one call of a random function.
type recordedCall struct {
	function string
	values   []string // a certificate has its key too
}

// callSource decides the value of one call of a random function. There are three kinds of values:
//   - A blank comes from an empty seed, such as "aaaa" for four letters. Plans and checks render with blanks.
//   - A probe differs from the blank in each letter and is cheap to make. It only shows where the value ends up.
//   - A real value is the one that the cluster has, or else is derived from the seed.
type callSource struct {
	seed  string
	probe bool      // the value is a probe
	live  [2]string // the values that the cluster has; only a certificate has a second one, its key
	shown bool      // the first value is in an object as it is
}

// next returns the source for the call that a template is making.
func (d *randomFuncs) next() callSource { return d.sourceOf(len(d.calls)) }

// record records a call with its values, and returns the first value.
func (d *randomFuncs) record(function string, values ...string) string {
	d.calls = append(d.calls, recordedCall{function, values})
	return values[0]
}

func (l callSource) real() bool { return l.seed != "" && !l.probe }

// stream returns an endless source of bytes that follow from the seed and the purpose, or of zeros for a blank. Its
// algorithm must never change, because passwords in existing clusters are derived with it.
func (l callSource) stream(purpose string) func(n int) []byte {
	shake := sha3.NewSHAKE256()
	_, _ = shake.Write([]byte(l.seed + "\x00" + purpose)) // it cannot fail
	return func(n int) []byte {
		out := make([]byte, n)
		if l.seed != "" {
			_, _ = shake.Read(out)
		}
		return out
	}
}

// numbers returns a generator of numbers below a limit. For a blank each number is 0, and for a probe none is.
func (l callSource) numbers() func(limit int) int {
	next := l.stream("numbers")
	return func(limit int) int {
		n := binary.BigEndian.Uint64(next(8))
		if l.probe && limit > 1 {
			return 1 + int(n%uint64(limit-1))
		}
		return int(n % uint64(limit))
	}
}

const (
	letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	digits  = "1234567890"
)

// text returns n characters. The first comes from the alphabet first and the others from rest, so that YAML does not
// read the text as a number, or drop a leading zero.
func (l callSource) text(n int, first, rest string) string {
	number := l.numbers()
	var out strings.Builder
	for alphabet := first; out.Len() < n; alphabet = rest {
		if c := alphabet[number(len(alphabet))]; c != 'A' || !l.probe { // a template's lower would turn A into the blank's a
			out.WriteByte(c)
		}
	}
	return out.String()
}

// keptOrFresh answers a call with the value that the cluster already has. If it has none, fresh makes one.
func (d *randomFuncs) keptOrFresh(function string, fresh func(callSource) string) string {
	l := d.next()
	if l.live[0] != "" && l.live[0] != fresh(callSource{}) { // a blank is no secret
		return d.record(function, l.live[0])
	}
	return d.record(function, fresh(l))
}

// functions returns replacements for the template functions of Helm that depend on chance or on the machine.
func (d *randomFuncs) functions() template.FuncMap {
	text := func(first, rest string) func(int) string {
		return func(n int) string {
			return d.keptOrFresh("text", func(l callSource) string { return l.text(n, first, rest) })
		}
	}
	out := template.FuncMap{
		"randAlpha":    text(letters, letters),
		"randAlphaNum": text(letters, letters+digits),
		"randAscii":    text(letters, letters+digits), // no punctuation: a derived quote would break each rendering
		"randNumeric":  text(digits[:9], digits),
		"randBytes":    func(n int) string { return d.keptOrFresh("text", func(l callSource) string { return l.bytes(n) }) },
		"uuidv4":       func() string { return d.keptOrFresh("text", callSource.uuid) },
		"shuffle": func(s string) string {
			return d.keptOrFresh("text", func(l callSource) string { return l.shuffle(s) })
		},
		"randInt":    d.integer,
		"bcrypt":     d.bcrypt,
		"encryptAES": d.encrypt,
		"htpasswd": func(user, password string) string {
			if strings.Contains(user, ":") {
				return "invalid username: " + user
			}
			return user + ":" + d.bcrypt(password)
		},
	}
	maps.Copy(out, d.certificates())
	maps.Copy(out, steady(func() time.Time {
		d.readClock = true
		return d.clock
	}))
	return out
}

func (l callSource) bytes(n int) string {
	out := l.stream("bytes")(n)
	for i := range out {
		if l.probe {
			out[i] |= 0x55
		}
	}
	return base64.StdEncoding.EncodeToString(out)
}

func (l callSource) uuid() string {
	const hex = "0123456789abcdef"
	s := l.text(30, hex, hex)
	return fmt.Sprintf("%s-%s-4%s-8%s-%s", s[:8], s[8:12], s[12:15], s[15:18], s[18:])
}

func (l callSource) shuffle(s string) string {
	out := []rune(s)
	number := l.numbers()
	for i := range out {
		j := i + number(len(out)-i)
		out[i], out[j] = out[j], out[i]
	}
	return string(out)
}

func (d *randomFuncs) integer(least, limit int) (int, error) {
	if limit <= least {
		return 0, errors.New("randInt has no number to choose")
	}
	n := least + d.next().numbers()(limit-least)
	d.record("text", "") // a number is too short to be found in the objects, so it is recorded without its value
	return n, nil
}

// bcrypt keeps the hash that the cluster has as long as it is that of the password.
func (d *randomFuncs) bcrypt(password string) string {
	l := d.next()
	cost := bcrypt.MinCost
	if l.real() {
		cost = bcrypt.DefaultCost
	}
	if l.live[0] != "" && bcrypt.CompareHashAndPassword([]byte(l.live[0]), []byte(password)) == nil {
		return d.record("bcrypt", l.live[0])
	}
	return d.record("bcrypt", vault.BcryptWith(vault.NewSecret(password), [16]byte(l.stream("salt "+password)(16)), cost))
}

// encrypt replaces Helm's encryptAES. It keeps the cluster's ciphertext as long as that decrypts to the same text.
func (d *randomFuncs) encrypt(password, text string) (string, error) {
	if text == "" {
		return "", nil
	}
	key := make([]byte, 32)
	copy(key, password)
	block, err := aes.NewCipher(key)
	if err != nil {
		return "", err
	}
	with := func(vector []byte) string {
		padding := aes.BlockSize - len(text)%aes.BlockSize
		out := slices.Concat(vector, []byte(text), bytes.Repeat([]byte{byte(padding)}, padding))
		cipher.NewCBCEncrypter(block, vector).CryptBlocks(out[aes.BlockSize:], out[aes.BlockSize:])
		return base64.StdEncoding.EncodeToString(out)
	}
	l := d.next()
	if old, err := base64.StdEncoding.DecodeString(l.live[0]); err == nil && len(old) > aes.BlockSize &&
		with(old[:aes.BlockSize]) == l.live[0] {
		return d.record("encryptAES", l.live[0]), nil
	}
	return d.record("encryptAES", with(l.stream("vector "+text)(aes.BlockSize))), nil
}
