// It accepts the encodings and line ends that editors save. It refuses a text in which a value would be lost, or
// that would take too much time or memory.
package input

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Error is a mistake in a text. It quotes no value, because a value can be a secret.
type Error struct {
	Line, Column int // from 1; 0 if the place is not known
	What         string
	Hint         string // what to do

	predicate string // What without its subject, if that subject is the whole text
	aliases   bool   // the mistake is that aliases add too much
}

// errorOfText is a mistake whose subject is the whole text. The predicate is such as "is not UTF-8 text".
func errorOfText(line, column int, predicate, hint string) *Error {
	return &Error{Line: line, Column: column, What: "it " + predicate, Hint: hint, predicate: predicate}
}

// AfterName returns What for a message that begins with the name of the file: without a leading "it", which would
// repeat that name.
func (e *Error) AfterName() string { return cmp.Or(e.predicate, e.What) }

func (e *Error) Error() string {
	if e.Line == 0 {
		return e.What
	}
	return fmt.Sprintf("line %d, column %d: %s", e.Line, e.Column, e.What)
}

// Hint says what to do about an error of this package, and has general advice for any other.
func Hint(err error) string {
	if e := new(Error); errors.As(err, &e) && e.Hint != "" {
		return e.Hint
	}
	return "correct the file"
}

// TooLargeError says that a file is over its limit.
type TooLargeError struct{ Limit int64 }

func (e *TooLargeError) Error() string { return fmt.Sprintf("it is larger than %d KiB", e.Limit>>10) }

// ReadFile reads a regular file of at most limit bytes, because a pipe or device would
// block and a huge file fill the memory. The error for a larger one is a TooLargeError.
func ReadFile(path string, limit int64) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, &fs.PathError{Op: "read", Path: path, Err: errors.New("it is not a regular file")}
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // it was only read
	data, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err == nil && int64(len(data)) > limit {
		return nil, &fs.PathError{Op: "read", Path: path, Err: &TooLargeError{limit}}
	}
	return data, err
}

// Text converts UTF-8, or UTF-16 with a byte order mark, to UTF-8 with Unix line ends and without such marks.
func Text(data []byte) ([]byte, error) {
	text, err := decode(data)
	if err == nil && !utf8.Valid(text) {
		return nil, notUTF8(text)
	}
	return text, err
}

// IsBlank reports whether a file has only white space, as one that a failed command has left.
func IsBlank(data []byte) bool {
	text, err := Text(data)
	return err == nil && len(bytes.TrimSpace(text)) == 0
}

// Whole decodes a text and makes sure that it ends with a line break. kubectl and Helm do the same, so a block of
// text at the end of their files keeps its line break.
func Whole(data []byte) []byte {
	text, err := decode(data)
	if err != nil {
		return data // reading it gives the error
	}
	if !bytes.HasSuffix(text, []byte("\n")) {
		text = append(text[:len(text):len(text)], '\n')
	}
	return text
}

const (
	mark        = "\ufeff"
	replacement = "\ufffd"
)

// decode converts a file to UTF-8 with Unix line ends, as Text does. Unlike Text, it accepts invalid bytes.
func decode(data []byte) ([]byte, error) {
	text, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), data)
	// Other wide encodings leave zero bytes, and the decoder replaces what it cannot read.
	replaced := bytes.Contains(text, []byte(replacement)) && !bytes.Contains(data, []byte(replacement))
	if err != nil || replaced || bytes.IndexByte(text, 0) >= 0 {
		return nil, notUTF8At(0, 0)
	}
	// A byte order mark begins a later line if files were joined with cat.
	for _, pair := range [][2]string{{"\r\n", "\n"}, {"\r", "\n"}, {"\n" + mark, "\n"}} {
		if bytes.Contains(text, []byte(pair[0])) {
			text = bytes.ReplaceAll(text, []byte(pair[0]), []byte(pair[1]))
		}
	}
	return bytes.TrimLeft(text, mark), nil
}

func notUTF8(text []byte) *Error {
	at := 0
	for at < len(text) {
		r, size := utf8.DecodeRune(text[at:])
		if r == utf8.RuneError && size < 2 {
			break
		}
		at += size
	}
	return notUTF8At(Place(text, at))
}

func notUTF8At(line, column int) *Error {
	return errorOfText(line, column, "is not UTF-8 text", "save it as UTF-8")
}

// Place returns the line and the column of a byte offset in a result of Text.
func Place(text []byte, at int) (line, column int) {
	before := text[:at]
	return bytes.Count(before, []byte("\n")) + 1, utf8.RuneCount(before[bytes.LastIndexByte(before, '\n')+1:]) + 1
}
