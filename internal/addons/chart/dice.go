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

// dice answer the random functions of one rendering.
type dice struct {
	luck  func(call int) luck
	clock time.Time
	now   time.Time // the actual time, for the expiry of certificates
	timed bool      // a template has read the clock
	draws []draw
	// authorities are those that were drawn, by their certificate.
	authorities map[string]authority
	renew       []int // authorities whose certificate in the cluster cannot be kept
}

func newDice(luck func(call int) luck) *dice {
	return &dice{luck: luck, clock: clock, authorities: map[string]authority{}}
}

// draw is one call of a random function.
type draw struct {
	function string
	values   []string // a certificate has its key too
}

// luck decides one draw. Without a seed it gives a blank: "aaaa" for four letters.
type luck struct {
	seed  string
	probe bool      // the value only shows where it ends up: it is cheap, and unlike the blank in each letter
	live  [2]string // the values that the cluster has
	shown bool      // the first value is in an object as it is
}

func (d *dice) next() luck { return d.luck(len(d.draws)) }

func (d *dice) note(function string, values ...string) string {
	d.draws = append(d.draws, draw{function, values})
	return values[0]
}

func (l luck) real() bool { return l.seed != "" && !l.probe }

// stream is an endless source of bytes. Passwords in clusters depend on it, so it never changes.
func (l luck) stream(purpose string) func(n int) []byte {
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

// numbers gives numbers below a limit. The blank is 0, and a probe never is.
func (l luck) numbers() func(limit int) int {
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

// text has n characters. The first is of its own alphabet, so that YAML reads no other type or value.
func (l luck) text(n int, first, rest string) string {
	number := l.numbers()
	var out strings.Builder
	for alphabet := first; out.Len() < n; alphabet = rest {
		if c := alphabet[number(len(alphabet))]; c != 'A' || !l.probe { // lower would make a blank of it
			out.WriteByte(c)
		}
	}
	return out.String()
}

// drawn is a random function whose value in the cluster is as good as a new one.
func (d *dice) drawn(function string, fresh func(luck) string) string {
	l := d.next()
	if l.live[0] != "" && l.live[0] != fresh(luck{}) { // a blank is no secret
		return d.note(function, l.live[0])
	}
	return d.note(function, fresh(l))
}

// functions replaces those of Helm that depend on chance or on the machine.
func (d *dice) functions() template.FuncMap {
	text := func(first, rest string) func(int) string {
		return func(n int) string { return d.drawn("text", func(l luck) string { return l.text(n, first, rest) }) }
	}
	out := template.FuncMap{
		"randAlpha":    text(letters, letters),
		"randAlphaNum": text(letters, letters+digits),
		"randAscii":    text(letters, letters+digits), // a quote that breaks the template would do so for ever
		"randNumeric":  text(digits[:9], digits),
		"randBytes":    func(n int) string { return d.drawn("text", func(l luck) string { return l.bytes(n) }) },
		"uuidv4":       func() string { return d.drawn("text", luck.uuid) },
		"shuffle":      func(s string) string { return d.drawn("text", func(l luck) string { return l.shuffle(s) }) },
		"randInt":      d.integer,
		"bcrypt":       d.bcrypt,
		"encryptAES":   d.encrypt,
		"htpasswd": func(user, password string) string {
			if strings.Contains(user, ":") {
				return "invalid username: " + user
			}
			return user + ":" + d.bcrypt(password)
		},
	}
	maps.Copy(out, d.certificates())
	maps.Copy(out, steady(func() time.Time { d.timed = true; return d.clock }))
	return out
}

func (l luck) bytes(n int) string {
	out := l.stream("bytes")(n)
	for i := range out {
		if l.probe {
			out[i] |= 0x55
		}
	}
	return base64.StdEncoding.EncodeToString(out)
}

func (l luck) uuid() string {
	const hex = "0123456789abcdef"
	s := l.text(30, hex, hex)
	return fmt.Sprintf("%s-%s-4%s-8%s-%s", s[:8], s[8:12], s[12:15], s[15:18], s[18:])
}

func (l luck) shuffle(s string) string {
	out := []rune(s)
	number := l.numbers()
	for i := range out {
		j := i + number(len(out)-i)
		out[i], out[j] = out[j], out[i]
	}
	return string(out)
}

func (d *dice) integer(least, limit int) (int, error) {
	if limit <= least {
		return 0, errors.New("randInt has no number to choose")
	}
	n := least + d.next().numbers()(limit-least)
	d.note("text", "") // a number is never looked for
	return n, nil
}

// bcrypt keeps the hash that the cluster has as long as it is that of the password.
func (d *dice) bcrypt(password string) string {
	l := d.next()
	cost := bcrypt.MinCost
	if l.real() {
		cost = bcrypt.DefaultCost
	}
	if l.live[0] != "" && bcrypt.CompareHashAndPassword([]byte(l.live[0]), []byte(password)) == nil {
		return d.note("bcrypt", l.live[0])
	}
	return d.note("bcrypt", vault.BcryptWith(vault.NewSecret(password), [16]byte(l.stream("salt "+password)(16)), cost))
}

// encrypt is encryptAES. It keeps the text that the cluster has as long as that says the same.
func (d *dice) encrypt(password, text string) (string, error) {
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
	if old, err := base64.StdEncoding.DecodeString(l.live[0]); err == nil && len(old) > aes.BlockSize && with(old[:aes.BlockSize]) == l.live[0] {
		return d.note("encryptAES", l.live[0]), nil
	}
	return d.note("encryptAES", with(l.stream("vector "+text)(aes.BlockSize))), nil
}
