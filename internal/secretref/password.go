package secretref

import (
	"encoding/base64"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/outcome/mask"
)

var (
	// passwordKey matches the keys that hold a secret. Ending in "secret" or "key" is not enough, because such a
	// key mostly holds the name of a Secret, or of a key in one.
	passwordKey = regexp.MustCompile(
		`(password|passwd|passphrase|token|authorization|(client|api|app|cookie|jwt|shared|webhook)secret|` +
			`(api|auth|private|preshared|license|secretaccess|encryption)key|secretkey)$`)
	aboutKey = regexp.MustCompile(
		`^(existing|use|enable|disable|create|generate|require|mount|automount|auto|allow|skip|show)`)
	namesOne    = regexp.MustCompile(`(?i)(ref|selector|existingSecret|secretKeys|valueFrom|envFrom|labels)$`)
	assignment  = regexp.MustCompile(`^-{0,2}([\w.-]+)=(.+)$`)
	login       = regexp.MustCompile(`://[^\s/:@]*:([^\s/@]+)@`)
	keyBlock    = regexp.MustCompile(`-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----\s+[A-Za-z0-9+/]{20}`)
	placeholder = regexp.MustCompile(
		`\$\w*[{(]|^\$\w+(:[\w.-]+)?$|\{\{|^<.*>$|op://|^ref\+|^\$2[aby]\$|^/\w.*/|^(file|env|secret):`)
	nameOfKey  = regexp.MustCompile(`^(\D+|[A-Z0-9]+(_[A-Z0-9]+)+)$`)
	notLetters = strings.NewReplacer("_", "", "-", "", ".", "")
)

// secretKey says whether a key is for a secret itself, and not for its name or a setting about it.
func secretKey(key string) bool {
	key = strings.ToLower(notLetters.Replace(key))
	return passwordKey.MatchString(key) && (!aboutKey.MatchString(key) || key == "authorization")
}

// isPassword says whether a value is very likely a secret in the clear.
func isPassword(kind Kind, s scalar) bool {
	key := s.key()
	value := s.Value
	if tag := s.ShortTag(); tag != "!!str" && tag != "!!int" {
		return false
	}
	if s.isSecretData() {
		if plain, err := base64.StdEncoding.DecodeString(value); err == nil {
			value = string(plain)
		}
	}
	if m := login.FindStringSubmatch(value); keyBlock.MatchString(value) || (m != nil && literal(m[1]) && !s.isProgram()) {
		return true
	}
	if m := assignment.FindStringSubmatch(value); m != nil && secretKey(m[1]) {
		return literal(m[2])
	}
	if key == "value" { // a variable of a container
		key = mask.Lookup(s.parent, "name")
	}
	// ExternalSecret and many charts use secretKey for the name of a key in a Secret.
	named := strings.HasSuffix(strings.ToLower(key), "secretkey") && kind != Patch && s.kind() != "Secret" &&
		nameOfKey.MatchString(value)
	return secretKey(key) && literal(value) && !named && !slices.ContainsFunc(s.keys, namesOne.MatchString) &&
		s.kind() != "SealedSecret"
}

// literal says whether a text is a real value, and not a switch such as "true", a placeholder or a reference.
func literal(value string) bool {
	return len(value) >= 4 && !placeholder.MatchString(value) &&
		!slices.Contains([]string{"true", "false", "none", "null", "enabled", "disabled", "auto", "required", "optional"},
			strings.ToLower(value))
}
