package secretref

import (
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"math/big"
	"regexp"
	"strings"
	"time"
)

// shape is the form that a field demands of its value.
type shape int

const (
	word shape = iota // also a label, a host name, base64, and a key of 32 bytes
	address
	ip
	wireGuardKey
	privateKey
	certificate
	encodedPrivateKey
	encodedCertificate
)

var (
	addressKey = regexp.MustCompile(`(?i)(url|uri|proxy|endpoint|extraManifest)s?$`)
	ipKey      = regexp.MustCompile(`(^ip|IPs?|^nameservers|^gateway)$`)
)

// shapeOf guesses from its place what a reference has to look like.
func shapeOf(kind Kind, s scalar, reference string) shape {
	key := s.key()
	if !strings.HasPrefix(s.Value, reference) {
		return word
	}
	inWireGuard := kind == Patch && (s.kind() == "WireguardConfig" || s.under("wireguard"))
	pem := map[string]shape{"key": privateKey, "cert": certificate, "crt": certificate, "ca": certificate,
		"certificates": certificate}[key]
	switch {
	case inWireGuard && strings.HasSuffix(key, "Key"):
		return wireGuardKey
	case ipKey.MatchString(key), kind == Patch && key == "address", inWireGuard && key == "endpoint":
		return ip
	case addressKey.MatchString(key) && !s.isSecretData() && !strings.Contains(s.Value, "://"):
		return address
	case kind != Patch || pem == word || (key == "key" && !s.under("clientIdentity")):
		return word
	case s.kind() == "": // the keys of machine: have them in base64
		return pem + encodedPrivateKey - privateKey
	}
	return pem
}

// standIn returns a harmless value of the given shape for a secret. It depends only on the name and the shape, so
// it is the same in every run.
func standIn(name string, s shape) string {
	sum := sha256.Sum256([]byte(name))
	letters := strings.ToLower(strings.ReplaceAll(name, "_", ""))
	text := ("standin" + letters[:min(len(letters), 17)] + hex.EncodeToString(sum[:]))[:32]
	switch s {
	case address:
		return "https://" + text + ".invalid"
	case ip:
		return fmt.Sprintf("203.0.113.%d", 1+sum[0]%254) // RFC 5737
	case wireGuardKey:
		return base64.StdEncoding.EncodeToString([]byte(text))
	case privateKey:
		der, _ := x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(sum[:])) // it cannot fail for Ed25519
		return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	case certificate:
		key := ed25519.NewKeyFromSeed(sum[:]) // Ed25519 signs without random numbers, so the result is repeatable
		expired := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Unix(0, 0), NotAfter: time.Unix(1, 0)}
		der, _ := x509.CreateCertificate(nil, expired, expired, key.Public(), key)
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	case encodedPrivateKey, encodedCertificate:
		return base64.StdEncoding.EncodeToString([]byte(standIn(name, s+privateKey-encodedPrivateKey)))
	}
	return text
}

// another returns a text of the same form in which every letter and digit differs. The scheme of a URL is kept.
func another(text string) string {
	scheme := ""
	if before, rest, isAddress := strings.Cut(text, "://"); isAddress {
		scheme = before + "://"
		text = rest
	}
	return scheme + strings.Map(func(r rune) rune {
		for _, of := range [][2]rune{{'a', 'z'}, {'A', 'Z'}, {'0', '9'}} {
			if r >= of[0] && r <= of[1] {
				return of[0] + ((r - of[0]) ^ 1)
			}
		}
		return r
	}, text)
}
