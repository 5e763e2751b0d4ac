package team

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/vault"
)

// Talos shows its readers the manifests that it applies, and one of them has the token with which nodes join. A new
// file takes back neither that token nor the old certificate. Only a rotation does.

// knowsToken says whether the holder of some credentials could read the token that is valid now. A user without the
// bundle cannot tell whether it was replaced, so they hear only of certificates that are still in the folder.
func (t *Layer) knowsToken(have vault.Issued) bool {
	return have.Talos || (t.bundle != nil && have.KnownToken == t.bundle.TokenDigest())
}

// lossOfTalos says what a person loses with their certificate for Talos, and how they get it back.
func lossOfTalos(name string, have vault.Issued) []string {
	return []string{
		name +
			" loses talosctl, and what plan and status read from Talos; `talos: true` in their entry of people gives it back",
		"the old certificate of " + name + " cannot be revoked, and is valid until " + day(have.Expires),
	}
}

// remindOfRotation names the people who could read the token although the file does not allow it. It does so in every
// plan and status, until the token is replaced.
func (t *Layer) remindOfRotation(members []estate.Person) {
	if t.Rotating {
		return
	}
	var names []string
	for _, p := range members {
		if !p.ReadsTalos() && t.knowsToken(t.issued[p.Name]) {
			names = append(names, p.Name)
		}
	}
	if len(names) == 0 {
		return
	}
	slices.Sort(names)
	t.knowToken = names
	t.pending(fmt.Sprintf("a rotation is due: %s could read the token with which nodes join, which leads to all Secrets; "+
		"to end that token and their old certificates for Talos, run `%s`", strings.Join(names, ", "), rotate))
}

// stillValid says what old credentials give without any binding.
func (t *Layer) stillValid(holder string, have vault.Issued) []string {
	if !t.knowsToken(have) {
		return nil
	}
	way := "through a door that is still open, or another way into the private network"
	if t.Estate.Public() {
		way = "from any address of admin.cidrs"
	}
	if len(t.Estate.Admin.KubernetesCIDRs) > 0 {
		way += " or admin.kubernetesCidrs"
	}
	if t.Estate.Kubernetes.PublicAPI != nil {
		way += ", and from any address of kubernetes.publicApi.cidrs"
	}
	line := holder + " could read the token with which kubelets join"
	if have.Talos && have.Expires.After(t.now) {
		line += ", and has a certificate that reads from Talos until " + day(have.Expires)
	}
	return t.adviseRotation([]string{fmt.Sprintf("%s; that is of use %s; to end it, run `%s`", line, way, rotate)})
}
