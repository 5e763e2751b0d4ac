package ui

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"io"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	hiding "bastide/internal/outcome/mask"
)

// mask replaces a secret.
const mask = "[redacted]"

// shortest is the minimum length of a secret to mask: to mask "root" or "1234" everywhere would
// hide more than it protects.
const shortest = 8

// Redactor masks known secrets in all output. Secrets have a type that does not print; this catches
// the rest, such as a library's error text. It also masks credentials in addresses.
type Redactor struct {
	mu       sync.RWMutex
	secrets  map[string]bool
	replacer func() *strings.Replacer // built at its first use, because secrets come one by one
}

// Redact creates a redactor. It finds secrets as they are, line by line, in base64 and escaped as
// in JSON, Go and addresses.
func Redact(secrets []string) *Redactor {
	r := &Redactor{secrets: map[string]bool{}}
	r.replacer = sync.OnceValue(r.newReplacer)
	r.Add(secrets...)
	return r
}

func (r *Redactor) Add(secrets ...string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	known := len(r.secrets)
	for _, s := range secrets {
		for _, form := range forms(s) {
			r.secrets[form] = true
		}
	}
	if len(r.secrets) > known { // each round of a long run adds the same ones
		r.replacer = sync.OnceValue(r.newReplacer)
	}
}

// newReplacer returns a replacer for the known secrets. The caller holds mu.
func (r *Redactor) newReplacer() *strings.Replacer {
	// If two begin at the same place, the longer one must win, or its end would show.
	longest := func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) }
	var pairs []string
	for _, s := range slices.SortedFunc(maps.Keys(r.secrets), longest) {
		pairs = append(pairs, s, mask)
	}
	return strings.NewReplacer(pairs...)
}

func forms(secret string) []string {
	parts := []string{secret}
	if lines := strings.Split(secret, "\n"); len(lines) > 1 {
		for _, l := range lines {
			if !strings.HasPrefix(l, "-----") { // the frame of a PEM block is not secret
				parts = append(parts, l)
			}
		}
	}
	var out []string
	for _, p := range parts {
		p = strings.TrimSpace(p)
		if len(p) < shortest {
			continue
		}
		out = append(out, p, base64.StdEncoding.EncodeToString([]byte(p)), base64.RawURLEncoding.EncodeToString([]byte(p)))
		quoted := strconv.Quote(p)
		out = append(append(out, quoted[1:len(quoted)-1], url.QueryEscape(p), url.PathEscape(p)), withinBase64(p)...)
		if escaped, err := json.Marshal(p); err == nil {
			out = append(out, strings.Trim(string(escaped), `"`))
		}
	}
	// A file in base64 usually includes its last newline.
	if len(strings.TrimSpace(secret)) >= shortest {
		out = append(out, base64.StdEncoding.EncodeToString([]byte(secret)))
	}
	return out
}

// withinBase64 is what a secret becomes inside a longer text in base64, such as user:password, at each of the
// three positions. The characters at both ends also depend on its neighbours.
func withinBase64(secret string) []string {
	var out []string
	for before := range 3 {
		text := base64.RawStdEncoding.EncodeToString(append(make([]byte, before), secret...))
		out = append(out, text[(before*8+5)/6:(before+len(secret))*8/6])
	}
	return out
}

func (r *Redactor) String(s string) string {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return hiding.Logins(r.replacer().Replace(s))
}

// Writer masks what is written to w. Each Write must contain whole lines.
func (r *Redactor) Writer(w io.Writer) io.Writer { return redacting{r, w} }

type redacting struct {
	r *Redactor
	w io.Writer
}

func (w redacting) Write(p []byte) (int, error) {
	if _, err := io.WriteString(w.w, w.r.String(string(p))); err != nil {
		return 0, err
	}
	return len(p), nil
}
