package config

import (
	"fmt"
	"maps"
	"slices"

	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"go.yaml.in/yaml/v4"
)

// tenantLoginNotes warn of registry logins on the nodes of tenants. A node uses its login for the images of every
// pod, so each tenant could run the owner's private images, and read them.
func (r *Renderer) tenantLoginNotes() []string {
	if r.estate.Tenants == nil {
		return nil
	}
	var notes []string
	for _, n := range r.estate.PossibleNodes() {
		if !slices.Contains(r.estate.Tenants.Pools, n.Pool) {
			continue
		}
		places := r.loginsAfter(r.allPatchesOf(n))
		for _, registry := range slices.Sorted(maps.Keys(places)) {
			notes = append(notes,
				fmt.Sprintf("%s: the nodes of tenants get a login for %s, so every tenant can pull and read its private images; "+
					"give the pods that need it an image pull secret instead, "+
					"or list this patch in talos.patches.pools only for other pools",
					places[registry], r.Discreet(registry)))
		}
	}
	return unique(notes)
}

// loginsAfter says for which registries a node has a login after some patches, each with the file and line that gives
// it.
func (r *Renderer) loginsAfter(patches []string) map[string]string {
	places := map[string]string{}
	for _, file := range patches {
		for _, doc := range r.parsed(file) {
			for _, login := range loginsIn(doc) {
				if login.deleted {
					delete(places, login.registry)
				} else {
					places[login.registry] = at(file, login.line)
				}
			}
		}
	}
	return places
}

// registryLogin is the part of a patch that sets or deletes one.
type registryLogin struct {
	registry string
	line     int
	deleted  bool
}

// loginsIn knows both forms: a document RegistryAuthConfig, and auth in machine.registries.config.
func loginsIn(doc *yaml.Node) []registryLogin {
	kind, key := scalar(doc, "kind")
	if kind == "RegistryAuthConfig" {
		registry, _ := scalar(doc, "name")
		return []registryLogin{{registry, key.Line, asksForDeletion(doc)}}
	}
	var logins []registryLogin
	_, registries := lookup(doc, "machine.registries.config")
	for _, pair := range pairsOf(registries) {
		registry, settings := pair[0], pair[1]
		authKey, auth := find(settings, "auth")
		switch {
		case asksForDeletion(settings):
			logins = append(logins, registryLogin{registry.Value, registry.Line, true})
		case authKey != nil:
			logins = append(logins, registryLogin{registry.Value, authKey.Line, asksForDeletion(auth)})
		}
	}
	return logins
}

func asksForDeletion(node *yaml.Node) bool {
	directive, _ := scalar(node, "$patch")
	return directive == "delete"
}

func sameLogins(have, want view) bool {
	same := func(a, b documents.RegistryAuthConfig) bool {
		return a.Username() == b.Username() && a.Password() == b.Password() && a.Auth() == b.Auth() &&
			a.IdentityToken() == b.IdentityToken()
	}
	return maps.EqualFunc(have.RegistryAuthConfigs(), want.RegistryAuthConfigs(), same)
}
