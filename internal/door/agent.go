package door

import (
	"io"
	"slices"

	"golang.org/x/crypto/ssh"

	"bastide/internal/outcome"
)

// agentKey is a key in the SSH agent. The agent lists a hardware key also while it is not plugged in, and
// fails only when it has to sign.
type agentKey struct {
	ssh.AlgorithmSigner
	failed bool
}

func (k *agentKey) Sign(rand io.Reader, data []byte) (*ssh.Signature, error) {
	return k.SignWithAlgorithm(rand, data, "")
}

func (k *agentKey) SignWithAlgorithm(rand io.Reader, data []byte, algorithm string) (*ssh.Signature, error) {
	signature, err := k.AlgorithmSigner.SignWithAlgorithm(rand, data, algorithm)
	k.failed = err != nil
	return signature, err
}

// Offer makes one connection log in with the user's keys. The library gives up at the first key that
// does not sign; with Offer, the keys after it get their turn.
func Offer(config *ssh.ClientConfig, signers func() ([]ssh.Signer, error)) {
	var left []ssh.Signer
	var failed ssh.PublicKey
	config.Auth = []ssh.AuthMethod{ssh.PublicKeysCallback(func() (_ []ssh.Signer, err error) {
		left, err = signers()
		return left, err
	})}
	config.AuthCallback = func(*ssh.ClientAuthContext) (ssh.AuthMethod, error) {
		if i := slices.IndexFunc(left, func(s ssh.Signer) bool { k, is := s.(*agentKey); return is && k.failed }); i >= 0 {
			failed = left[i].PublicKey()
			left = left[i+1:]
			if len(left) > 0 {
				return ssh.PublicKeys(left...), nil
			}
		}
		if failed == nil {
			return nil, nil
		}
		return nil, outcome.Refuse("none of your SSH keys could be used",
			"the SSH agent did not sign with the key "+ssh.FingerprintSHA256(failed),
			"if it is a hardware key, plug it in and touch it; or set "+IdentityVariable+
				" to another private key of admin.sshKeys")
	}
}
