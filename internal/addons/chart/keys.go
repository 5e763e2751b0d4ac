package chart

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
)

// privateKey derives a key from the source, in the PEM form that Helm uses. It does not use Go's key generators,
// because they cannot be given a repeatable source of random numbers. The keys of blanks and probes are always
// Ed25519, which is cheap to make.
func (l callSource) privateKey(kind string, bits int) (string, error) {
	next := l.stream("key")
	var block pem.Block
	var err error
	switch {
	case kind != "" && kind != "rsa" && kind != "ecdsa" && kind != "ed25519":
		return "", fmt.Errorf("bastide makes no key of the type %s", kind)
	case !l.real() || kind == "ed25519":
		block.Type = "PRIVATE KEY"
		block.Bytes, err = x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(next(ed25519.SeedSize)))
	case kind == "ecdsa":
		var key *ecdsa.PrivateKey
		for key == nil { // nearly every number is a key
			key, _ = ecdsa.ParseRawPrivateKey(elliptic.P256(), next(32))
		}
		block.Type = "EC PRIVATE KEY"
		block.Bytes, err = x509.MarshalECPrivateKey(key)
	default:
		key := rsaKey(next, bits)
		if err = key.Validate(); err == nil {
			block = pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}
		}
	}
	return string(pem.EncodeToMemory(&block)), err
}

// rsaKey builds an RSA key from the first two suitable primes in a stream of bytes.
func rsaKey(next func(n int) []byte, bits int) *rsa.PrivateKey {
	const exponent = 65537
	e := big.NewInt(exponent)
	one := big.NewInt(1)
	prime := func() *big.Int {
		for {
			b := next(bits / 16)
			b[0] |= 0xc0 // the product has all its bits
			b[len(b)-1] |= 1
			if p := new(big.Int).SetBytes(b); new(big.Int).Mod(p, e).Cmp(one) != 0 && p.ProbablyPrime(5) {
				return p
			}
		}
	}
	p := prime()
	q := prime()
	totient := new(big.Int).Mul(new(big.Int).Sub(p, one), new(big.Int).Sub(q, one))
	key := &rsa.PrivateKey{PublicKey: rsa.PublicKey{N: new(big.Int).Mul(p, q), E: exponent},
		D: new(big.Int).ModInverse(e, totient), Primes: []*big.Int{p, q}}
	key.Precompute()
	return key
}

// blankKey is the key that a rendering with blanks gives. It is not secret, so it is replaced even if the cluster
// has it.
var blankKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// usable says whether the cluster has a key that can be kept.
func usable(text string) bool {
	key, err := parseKey(text)
	return err == nil && !blankKey.Equal(key)
}

func parseKey(text string) (crypto.Signer, error) {
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		return nil, errors.New("the private key is not PEM")
	}
	switch block.Type {
	case "RSA PRIVATE KEY":
		return x509.ParsePKCS1PrivateKey(block.Bytes)
	case "EC PRIVATE KEY":
		return x509.ParseECPrivateKey(block.Bytes)
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if signer, is := key.(crypto.Signer); is {
		return signer, nil
	}
	return nil, errors.Join(errors.New("the private key cannot sign"), err)
}

func parseCertificate(text string) (*x509.Certificate, error) {
	block, _ := pem.Decode([]byte(text))
	if block == nil {
		return nil, errors.New("the certificate is not PEM")
	}
	return x509.ParseCertificate(block.Bytes)
}
