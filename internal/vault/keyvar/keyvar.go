// Package keyvar reads an environment variable that holds a private key, or the path of its file.
//
// A value that names no file may be a key, however damaged. So no message may repeat it.
package keyvar

import (
	"bytes"
	"encoding/base64"
	"errors"
	"io/fs"
	"os"
	"regexp"
	"strings"
)

// Key returns the key in a value, in the form that its file has. It undoes what the settings of CI
// systems do to a key: quotes, base64, and line breaks that became spaces or \n. The result is nil
// if the value does not look like a key.
func Key(value string) []byte {
	value = strings.Trim(value, " \t\r\n\"'")
	if decoded, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(value), "")); err == nil {
		if bytes.HasPrefix(decoded, []byte("age-encryption.org/")) { // an identity with a passphrase, in binary
			return decoded
		}
		value = string(decoded)
	}
	value = strings.NewReplacer(`\r`, "", `\n`, "\n", "\r", "").Replace(value)
	if m := armored.FindStringSubmatch(value); m != nil {
		if strings.Contains(m[0], "\n") { // the block may have headers, which have spaces
			return []byte(indent.ReplaceAllString(m[0], "") + "\n")
		}
		return []byte(m[1] + "\n" + strings.Join(strings.Fields(m[2]), "\n") + "\n" + m[3] + "\n")
	}
	if keys := ageKey.FindAllString(value, -1); keys != nil {
		return []byte(strings.Join(keys, "\n") + "\n")
	}
	return nil
}

var (
	armored = regexp.MustCompile(`(?s)(-----BEGIN [A-Z0-9 ]+-----)(.*?)(-----END [A-Z0-9 ]+-----)`)
	indent  = regexp.MustCompile(`(?m)^[ \t]+`)
	ageKey  = regexp.MustCompile(`AGE-SECRET-KEY-[A-Z0-9-]+|AGE-PLUGIN-[A-Z0-9+._-]+-1[A-Z0-9]+`)
)

// File returns nil if something is at the path, so that messages may name it. The error does not
// contain the path.
func File(path string) error {
	_, err := os.Lstat(path)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrPermission):
		return errors.New("it names a file in a folder that you may not read")
	}
	return errors.New(
		"it is neither a whole key nor the path of a file (the value is not shown, because it may be secret)")
}

// Secrets returns what to mask in all output if the value is a key.
func Secrets(value string) []string {
	if key := Key(value); key != nil && File(value) != nil {
		return []string{value, string(key)}
	}
	return nil
}
