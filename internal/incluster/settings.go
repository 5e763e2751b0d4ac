// Package incluster is the contract between up and the pod that runs bastide maintain: what the pod gets, how it reads
// that, and where it notes its rounds.
//
// Pods and admins run different builds, so the formats here only ever gain fields.
package incluster

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"bastide/internal/estate"
	"bastide/internal/input"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/vault"
)

// The files of the pod's volume. The first two are keys of its Secret, and the third one of its ConfigMap.
const (
	SettingsKey = "settings"
	ValuePrefix = "value." // before the name of a secret of secrets.values
	KeyLivesKey = "apiKeys"
)

// Settings are what the pod has instead of a checkout and the secrets bundle.
type Settings struct {
	Files Files `json:"files"`
	// Claimants are the objects of each add-on that want a claim. The last backup of such a claim is never pruned.
	Claimants map[string][]*kube.Object `json:"claimants,omitempty"`
	Keyring   vault.Keyring             `json:"keyring"`
	Stage     vault.Stage               `json:"stage,omitempty"`     // of a rotation
	Continues string                    `json:"continues,omitempty"` // the command that finishes it
	Rekeying  bool                      `json:"rekeying,omitempty"`  // it also replaces the keyring
}

// KeyLife says when the API key of a program in the cluster was created, and when it expires.
type KeyLife struct {
	Created time.Time `json:"created,omitzero"`
	Expires time.Time `json:"expires,omitzero"`
}

// Files are the estate's file with its bases filled in, and the files that it names for the nodes.
type Files struct {
	Estate string            `json:"estate"`
	Named  map[string]string `json:"named,omitempty"` // by their paths from the estate's file
}

// ReadFiles gives the same result in each checkout of a commit, whatever its line ends are.
func ReadFiles(e *estate.Estate, edits ...func(estate.Whole)) (Files, error) {
	whole, err := estate.ReadWhole(e.File)
	if err != nil {
		return Files{}, err
	}
	for _, edit := range edits {
		edit(whole)
	}
	own, err := whole.YAML(false)
	if err != nil {
		return Files{}, err
	}
	f := Files{Estate: string(own), Named: map[string]string{}}
	for _, name := range e.PodFiles() {
		data, err := os.ReadFile(e.Path(name))
		if err != nil {
			return f, err
		}
		if text, err := input.Text(data); err == nil { // the code that parses the file reports this error
			data = text
		}
		f.Named[filepath.ToSlash(filepath.Clean(name))] = string(bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n")))
	}
	return f, nil
}

// Digest changes with each of the files.
func (f Files) Digest() string { return Digest(fmt.Appendf(nil, "%q", f))[:12] }

// Digest identifies encoded settings.
func Digest(encoded []byte) string { return fmt.Sprintf("%x", sha256.Sum256(encoded)) }

// largest leaves room for the other keys of a Secret, which holds 1 MiB.
const largest = 900 << 10

// Encode compresses only what would not fit otherwise, because two builds may compress differently.
func (s Settings) Encode() ([]byte, error) {
	text, err := json.Marshal(s)
	if err != nil || len(text) <= largest {
		return text, err
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err = w.Write(text)
	if err = errors.Join(err, w.Close()); err == nil && packed.Len() > largest {
		err = outcome.Refuse("the patches are too large for maintenance.inCluster",
			"the pod gets them in a Secret, which holds 1 MiB",
			"move their inline manifests to files in addons.manifests, or write `inCluster: false` under maintenance")
	}
	return packed.Bytes(), err
}

func decode(encoded []byte) (s Settings, err error) {
	var text io.Reader = bytes.NewReader(encoded)
	if unpacked, err := gzip.NewReader(bytes.NewReader(encoded)); err == nil {
		text = unpacked
	}
	if json.NewDecoder(text).Decode(&s) != nil || s.Files.Estate == "" { // the error could quote a key
		return s, errors.New("the pod's settings are damaged")
	}
	return s, nil
}
