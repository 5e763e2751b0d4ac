package secretref

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"unicode/utf8"

	"bastide/internal/input"
)

// Value extracts the secret from what a user has stored or piped in. A single line loses its line end, which echo
// and editors add; several lines stay as they are. If key is set, data is a JSON object and the secret is that
// field. The error quotes nothing of data.
func Value(data []byte, key string) (string, error) {
	if bytes.HasPrefix(data, []byte("\xff\xfe")) || bytes.HasPrefix(data, []byte("\xfe\xff")) { // as PowerShell writes
		if text, err := input.Text(data); err == nil {
			data = text
		}
	}
	if data = bytes.TrimPrefix(data, []byte("\ufeff")); !utf8.Valid(data) || bytes.IndexByte(data, 0) >= 0 {
		return "", errors.New("it is not text; encode it with base64, for the data of a Secret")
	}
	value := string(data)
	if line := strings.TrimRight(value, "\r\n"); !strings.Contains(line, "\n") {
		value = line
	}
	if key != "" {
		var fields map[string]json.RawMessage
		if json.Unmarshal(data, &fields) != nil {
			return "", errors.New("it is not a JSON object, so it has no key " + key)
		}
		value = ""
		if fields[key] == nil {
			return "", errors.New("it has no key " + key)
		}
		if json.Unmarshal(fields[key], &value) != nil {
			value = string(fields[key]) // such as the number of a port
		}
	}
	if value == "" {
		return "", errors.New("it is empty")
	}
	return value, nil
}
