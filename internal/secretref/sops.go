package secretref

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate/kustomize"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
)

// sopsValue begins each value that SOPS has encrypted.
const sopsValue = "ENC[AES256_GCM,"

const whyNotSOPS = "bastide does not decrypt it, and would use the encrypted text as the value"

// refuseSOPS refuses a file with values that SOPS has encrypted, because their ciphertext would be used as the
// value.
func refuseSOPS(from origin, documents []*yaml.Node) error {
	first := firstEncrypted(documents)
	if first == nil {
		return nil
	}

	file := shell.Path(from.name)
	if from.inline {
		file = "FILE"
	}
	path, found := sopsPath(documents[0], first.Node)
	if !found {
		path = `["KEY"]`
	}
	decrypt := "sops decrypt --extract " + shell.Word(path) + " " + file
	edit := "write ${NAME} in its place"
	if first.isSecretData() {
		decrypt += " | base64 -d"
		edit = "move its key from data to stringData, with the value ${NAME},"
	}

	do := fmt.Sprintf("%s; then run `sops decrypt --in-place %s`, and %s before you commit",
		storeEach(decrypt), file, edit)
	if len(documents) > 1 {
		do = "if this file is the output of Kustomize, name its folder as kustomization instead; otherwise, " + do
	}
	return outcome.Refuse(from.at(first.Line)+" is encrypted with SOPS", whyNotSOPS, do)
}

// storeEach returns the advice to store and declare what a command prints.
func storeEach(decrypt string) string {
	return "in the environment's folder, store each secret with `" + decrypt + " | bastide secrets set . NAME`, " +
		"and declare it as `NAME: {}` in secrets.values"
}

// firstEncrypted returns an encrypted value, or nil. It prefers one whose key is that of a secret.
func firstEncrypted(documents []*yaml.Node) *scalar {
	var first *scalar
	walk(documents, func(s scalar) {
		// The operator of SopsSecret decrypts it in the cluster.
		if s.isKey || !strings.HasPrefix(s.Value, sopsValue) || s.kind() == "SopsSecret" {
			return
		}
		if first == nil || (!secretKey(first.key()) && secretKey(s.key())) {
			first = &s
		}
	})
	return first
}

// encryptedVariable matches a line of an env file that SOPS has encrypted.
var encryptedVariable = regexp.MustCompile(`(?m)^([\w.-]+)=` + regexp.QuoteMeta(sopsValue))

// refuseSOPSInput refuses an encrypted file of a secretGenerator.
func refuseSOPSInput(in kustomize.Text) error {
	if !strings.Contains(string(in.Data), sopsValue) {
		return nil
	}

	decrypt := "sops decrypt "
	if m := encryptedVariable.FindSubmatch(in.Data); m != nil {
		decrypt += "--extract " + shell.Word("["+strconv.Quote(string(m[1]))+"]") + " "
	}
	return outcome.Refuse(in.File+" is encrypted with SOPS", whyNotSOPS,
		storeEach(decrypt+shell.Path(in.File))+"; then "+replaceGenerator)
}

// sopsPath returns the path from one node down to another, as sops --extract takes it, and whether there is one.
func sopsPath(from, to *yaml.Node) (string, bool) {
	for i, n := range from.Content {
		path, found := sopsPath(n, to)
		switch {
		case !found:
		case from.Kind == yaml.MappingNode && i > 0:
			return "[" + strconv.Quote(from.Content[i-1].Value) + "]" + path, true
		case from.Kind == yaml.SequenceNode:
			return fmt.Sprintf("[%d]%s", i, path), true
		default:
			return path, true
		}
	}
	return "", from == to
}
