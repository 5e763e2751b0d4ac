package mask

import (
	"regexp"
	"strings"
)

var (
	address   = regexp.MustCompile(`://[^\s"\\<>]+`)
	port      = regexp.MustCompile(`^(\[[^\]]*\]|[^:]*)(:\d+)?$`)
	bareLogin = regexp.MustCompile(`^[^\s/:@]+:[^\s/]+@([^\s/:@]+(:\d+)?(/|$))`)
	parameter = regexp.MustCompile(`([?&][^=&\s]+=)[^&#\s]+`)
	signature = regexp.MustCompile(
		`(?i)([?&][\w.-]*(token|sig|signature|key|secret|password|credential|auth)=)[^&#\s',;)]+`)
)

// Logins hides credentials in the addresses of any text: user and password, and parameters that
// sound like secrets.
func Logins(text string) string {
	if !strings.Contains(text, "://") {
		return text
	}
	return address.ReplaceAllStringFunc(text, func(a string) string {
		a = a[len("://"):]
		if at := strings.LastIndexByte(a, '@'); at >= 0 && a[:at] != "git" {
			// An @ after the host is part of the path, unless the password has a slash.
			if host, _, path := strings.Cut(a[:at], "/"); !path || strings.Contains(host, "@") || !port.MatchString(host) {
				a = Hidden + a[at:]
			}
		}
		return "://" + signature.ReplaceAllString(a, "${1}"+Hidden)
	})
}

// Addresses is Logins for the value of one field. It hides all parameters, and logins without a scheme.
func Addresses(value string) string {
	if strings.Contains(value, "://") {
		return parameter.ReplaceAllString(Logins(value), "${1}"+Hidden)
	}
	if strings.Contains(value, "@") {
		return bareLogin.ReplaceAllString(value, Hidden+"@$1")
	}
	return value
}

// Key is an unknown key without the value that a slip such as {password:abc} puts into it.
func Key(key string) string {
	if i := strings.IndexAny(key, ":= "); i >= 0 {
		return key[:i+1] + Hidden
	}
	return key
}

// quotations are the places where decoders of YAML and JSON repeat their input.
var quotations = []struct {
	in   *regexp.Regexp
	with string
}{
	{regexp.MustCompile("(?s)(cannot (?:construct|unmarshal|decode) !!\\w+) `.*?` (into|as a) "), "$1 $2 "},
	{regexp.MustCompile("(?s)(cannot (?:construct|unmarshal|decode)) ![^!].*? (into|as a) "),
		"$1 a value that begins with ! $2 "},
	{regexp.MustCompile(`(cannot unmarshal number) \S+ into `), "$1 into "},
	{regexp.MustCompile(`unknown anchor '.*' referenced`), "a value begins with * and names no anchor; put it in quotes"},
	{regexp.MustCompile(`(?s)(invalid map key|unsupported map key|cannot use .* as a map key).*`),
		"a key is a list or a mapping, as in a template"},
	{regexp.MustCompile(`(?s)(invalid Yaml document separator|unknown keys found during decoding):.*`), "$1"},
}

// Decoding removes from a decoder's message what it repeats of the input.
func Decoding(message string) string {
	for _, q := range quotations {
		message = q.in.ReplaceAllString(message, q.with)
	}
	return Logins(message)
}

var (
	labelled = regexp.MustCompile(
		`(?i)((?:password|passwd|passphrase|secret|token|(?:api|access|auth|secret|private)[-_]?key)\\?"?(?:=|\\?":\s*)\\?"?|\b(?:Bearer|Authorization: Basic) )[^\s"\\,&]{6,}`)
	keyBlock = regexp.MustCompile(
		`(?s)-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----.*?-----END [A-Z0-9 ]*PRIVATE KEY-----|AGE-SECRET-KEY-[A-Z0-9-]{20,}|AGE-PLUGIN-[A-Z0-9+._-]+-1[A-Z0-9]+`)
)

// Log hides what looks like a credential in text that another program wrote.
func Log(text string) string {
	return Logins(labelled.ReplaceAllString(keyBlock.ReplaceAllString(text, Hidden), "${1}"+Hidden))
}
