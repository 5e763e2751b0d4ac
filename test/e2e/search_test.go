package e2e

import (
	"bytes"
	"compress/gzip"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"bastide/internal/estate"
	"bastide/internal/vault"
)

// Two programs of the scenes search for the secrets of an environment's bundle, which they open with the admin's key.
// They end with 1 if they find one, and with 2 if they could not search.

// searchInput searches its input.
func searchInput(env string) int {
	bundle, _, err := openAs(env, os.Getenv(vault.IdentityVariable))
	if err != nil {
		return cannotSearch(err)
	}
	text, err := io.ReadAll(os.Stdin)
	if err != nil {
		return cannotSearch(err)
	}
	if secretsOf(bundle).in(text) {
		fmt.Println("the input has a secret")
		return 1
	}
	fmt.Printf("no secret in %d bytes\n", len(text))
	return 0
}

// searchTalos runs behind a door. As the admin, it finds out what each node can be asked. It then asks all of that with
// each certificate that the holder of an age key has, and with none.
func searchTalos(env, ageKey string, nodes []string) int {
	bundle, _, err := openAs(env, os.Getenv(vault.IdentityVariable))
	if err != nil {
		return cannotSearch(err)
	}
	_, person, err := openAs(env, ageKey)
	if err != nil {
		return cannotSearch(err)
	}
	admin, _, err := bundle.TalosClient(time.Now(), time.Hour)
	if err != nil {
		return cannotSearch(err)
	}
	kubernetes, _, err := person.KubernetesClient(time.Now(), time.Hour)
	if err != nil {
		return cannotSearch(err)
	}
	callers := []caller{{"no certificate", tls.Certificate{}}, {"the certificate for Kubernetes", kubernetes}}
	if own, _, err := person.TalosClient(time.Now(), time.Hour); err == nil {
		callers = append(callers, caller{"the certificate for Talos", own})
	}
	secrets := secretsOf(bundle)
	code := 0
	for _, node := range nodes {
		questions, err := questionsFor(node, admin)
		if err != nil {
			return cannotSearch(err)
		}
		// The admin's answers show that the questions are valid, and that the search finds a secret.
		if _, err := (caller{"the admin's certificate", admin}).search(node, questions, secrets); err != nil {
			return cannotSearch(err)
		}
		for _, c := range callers {
			found, err := c.search(node, questions, secrets)
			if err != nil {
				return cannotSearch(err)
			}
			for _, name := range found {
				fmt.Printf("%s gets a secret with %s: %s\n", person.Name, c.name, name)
				code = 1
			}
		}
	}
	return code
}

// caller is a certificate with which a node is asked.
type caller struct {
	name        string
	certificate tls.Certificate
}

// search asks all questions, prints a summary, and names those whose answer has a secret.
func (c caller) search(node string, questions []question, secrets secretTexts) (found []string, err error) {
	conn, err := dialTalos(node, c.certificate)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }()
	answered := 0
	for _, q := range questions {
		answer := q.wholeAnswer(conn)
		if len(answer) > 0 {
			answered++
		}
		if secrets.in(answer) {
			found = append(found, q.name)
		}
	}
	fmt.Printf("%s, with %s: %d questions, %d answers, %d with a secret\n", node, c.name, len(questions), answered, len(found))
	return found, nil
}

func cannotSearch(err error) int {
	fmt.Fprintln(os.Stderr, err)
	return 2
}

func openAs(env, ageKey string) (*vault.Bundle, *vault.Credentials, error) {
	e, err := estate.Load(env)
	if err != nil {
		return nil, nil, err
	}
	file := vault.File{Path: filepath.Join(e.Dir, vault.FileName), Recipients: e.Recipients()}
	user := vault.User{File: file, Keys: vault.Keys{IdentityFile: ageKey}, People: e.People}
	return user.Open(time.Now())
}

// secretTexts are all forms of a bundle's secrets.
type secretTexts [][]byte

func secretsOf(bundle *vault.Bundle) (all secretTexts) {
	for _, secret := range bundle.Secrets() {
		plain := []byte(secret.Reveal())
		all = append(all, plain, base64.StdEncoding.AppendEncode(nil, plain)) // a Secret of Kubernetes has the second form
	}
	return all
}

// in also looks into a text that is packed with gzip, as archives of Talos are.
func (all secretTexts) in(text []byte) bool {
	if packed, err := gzip.NewReader(bytes.NewReader(text)); err == nil {
		unpacked, _ := io.ReadAll(packed) // what came before an error is searched too
		text = append(unpacked, text...)
	}
	for _, secret := range all {
		if bytes.Contains(text, secret) {
			return true
		}
	}
	return false
}
