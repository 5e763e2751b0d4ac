package config

import (
	"cmp"
	"fmt"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	"go.yaml.in/yaml/v4"
)

// note is a remark on a key of a patch.
type note struct {
	line int
	text string
}

// Notes say what the patches should have instead of keys that work, but that Talos 1.14 has no document
// for. They also name settings that have no effect, or probably a wrong one.
func (r *Renderer) Notes() []string {
	var paths, out []string
	for _, n := range r.nodes {
		paths = append(paths, r.allPatchesOf(n)...)
	}
	for _, file := range unique(paths) {
		for _, doc := range r.parsed(file) {
			notes := slices.Concat(r.foreignAddresses(doc), anonymousNotes(doc), r.missingDiskNotes(file, doc),
				cloudControllerNotes(doc))
			if !EarlierMinor(r.estate.Talos.Version, "v1.15.0") {
				notes = append(notes, containerdNotes(doc)...)
			}
			if r.estate.Talos.Documents() {
				notes = slices.Concat(notes, mountNotes(doc), olderKeyNotes(doc), apiFlagNotes(doc), proxyFlagNotes(doc))
			} else if key, value := lookup(doc, mastersKey); key != nil && value.Value == "true" {
				notes = append(notes,
					note{key.Line, mastersKey + " has no effect before Talos 1.14: rename it to `allowSchedulingOnControlPlanes`"})
			}
			slices.SortStableFunc(notes, func(a, b note) int { return a.line - b.line })
			for _, n := range notes {
				out = append(out, at(file, n.line)+": "+r.Discreet(n.text))
			}
		}
	}
	return append(out, r.tenantLoginNotes()...)
}

// anonymousNotes warn of a patch that replaces the API server's authentication, and with it Talos's limit on
// anonymous requests.
func anonymousNotes(doc *yaml.Node) []note {
	kind, _ := scalar(doc, "kind")
	key, _ := lookup(doc, "configuration")
	limit, _ := lookup(doc, "configuration.anonymous")
	if kind != "KubeAuthenticationConfig" || key == nil || limit != nil {
		return nil
	}
	return []note{{key.Line, "this lets anonymous requests reach the whole API, where only RBAC stops them: add " +
		"`anonymous: {enabled: true, conditions: [{path: /livez}, {path: /readyz}, {path: /healthz}]}` below configuration"}}
}

// cloudControllerNotes warn of manifests that install a cloud controller.
func cloudControllerNotes(doc *yaml.Node) (notes []note) {
	urls := slices.Concat(itemsIn(doc, "cluster.externalCloudProvider.manifests"), itemsIn(doc, "cluster.extraManifests"))
	if _, url := lookup(doc, "url"); url != nil && strings.HasPrefix(nameOf(doc), "KubeExternalManifestConfig") {
		urls = append(urls, url)
	}
	for _, url := range urls {
		if strings.Contains(url.Value, "cloud-controller") || strings.Contains(url.Value, "cloud-provider") {
			notes = append(notes, note{url.Line, "this installs a cloud controller, and one that does not know Scaleway's " +
				"servers can delete their Nodes: remove it, and use addons.cloudController"})
		}
	}
	return notes
}

// olderOnly is the note on a key that keeps its section in the older form.
func olderOnly(line int, key, do string) note {
	section := strings.Join(strings.Split(key, ".")[:2], ".")
	return note{
		line, fmt.Sprintf("%s works only in the deprecated form of Talos 1.13, so %s keeps that form; to leave it, %s", key,
			section, do),
	}
}

func itemsIn(doc *yaml.Node, key string) []*yaml.Node {
	if _, list := lookup(doc, key); list != nil && list.Kind == yaml.SequenceNode {
		return list.Content
	}
	return nil
}

var notInName = regexp.MustCompile(`[^a-zA-Z0-9]+`)

// longestVolumeName is Talos's limit.
const longestVolumeName = 34

// mountNotes advise a user volume for each extra mount of the kubelet, because the kubelet sees those without a mount.
func mountNotes(doc *yaml.Node) (notes []note) {
	const key = "machine.kubelet.extraMounts"
	for _, mount := range itemsIn(doc, key) {
		source, _ := scalar(mount, "source")
		below, inVolumes := strings.CutPrefix(path.Clean(source)+"/", constants.UserVolumeMountPoint+"/")
		name, _, _ := strings.Cut(below, "/")
		if !inVolumes {
			name = strings.Trim(notInName.ReplaceAllString(path.Base(source), "-"), "-")
			name = name[:min(len(name), longestVolumeName)]
		}
		volume := fmt.Sprintf("`{apiVersion: v1alpha1, kind: UserVolumeConfig, name: %q, volumeType: directory}`", name)
		do := fmt.Sprintf(
			"add the document %s, move the data on each node from %s to %s, change the pods' paths, "+
				"and only then remove the mount",
			volume, source, path.Join(constants.UserVolumeMountPoint, name))
		switch {
		case source == "": // it deletes one
			continue
		case !strings.HasPrefix(source, "/var/") || name == "":
			do = "remove the mount: only folders with data have a replacement"
		case inVolumes:
			do = fmt.Sprintf("remove the mount, and add the document %s unless a volume has that name; the data stays in %s",
				volume, source)
		}
		notes = append(notes, olderOnly(mount.Line, key, do))
	}
	return notes
}

func olderKeyNotes(doc *yaml.Node) (notes []note) {
	const noVolumes = "remove it with the flags that need its files: no document mounts files there"
	for _, k := range []struct{ key, do string }{
		{"cluster.apiServer.extraVolumes",
			noVolumes + "; an audit policy goes into kubernetes.apiServer.auditPolicy of the environment file"},
		{"cluster.controllerManager.extraVolumes", noVolumes},
		{"cluster.scheduler.extraVolumes", noVolumes + "; the scheduler's settings go into config of KubeSchedulerConfig"},
		{authorizersKey,
			"write each item as a document of kind KubeAuthorizerConfig; they apply in the order of their names, " +
				"with node and rbac"},
	} {
		if items := itemsIn(doc, k.key); len(items) > 0 {
			notes = append(notes, olderOnly(items[0].Line, k.key, k.do))
		}
	}
	if key, value := lookup(doc, manifestsKey); key != nil && value.Value == "false" {
		notes = append(notes, olderOnly(key.Line, manifestsKey,
			"move each pod of "+constants.ManifestsDirectory+" to a document of kind KubeStaticPodConfig, and remove the key"))
	}
	return notes
}

func apiFlagNotes(doc *yaml.Node) (notes []note) {
	_, flags := lookup(doc, apiFlagsKey)
	oidc := map[string]string{}
	line := 0 // of the first flag for OIDC
	for _, pair := range pairsOf(flags) {
		flag := pair[0].Value
		do := "write its settings as configuration of a document of kind KubeAuthenticationConfig"
		switch {
		case !olderFlag(flag) || pair[1].Kind == yaml.MappingNode:
			continue
		case strings.HasPrefix(flag, "oidc-"):
			oidc[flag] = pair[1].Value
			line = cmp.Or(line, pair[0].Line)
			continue
		case flag == "anonymous-auth":
			do = "remove it: the API server then answers only /livez, /readyz and /healthz without a login"
		case strings.HasPrefix(flag, "authorization-"):
			do = "remove it, and write each authorizer beside Node and RBAC as a document of kind KubeAuthorizerConfig"
		}
		notes = append(notes, olderOnly(pair[0].Line, apiFlagsKey+"."+flag, do))
	}
	if line > 0 {
		notes = append(notes, olderOnly(line, apiFlagsKey+".oidc-*", oidcAdvice(oidc)))
	}
	return notes
}

// oidcAdvice gives the document with which users keep their names and groups.
func oidcAdvice(flags map[string]string) string {
	known := strings.Fields(
		"oidc-issuer-url oidc-client-id oidc-username-claim oidc-username-prefix oidc-groups-claim oidc-groups-prefix")
	issuer, client := flags["oidc-issuer-url"], flags["oidc-client-id"]
	for flag := range flags {
		if !slices.Contains(known, flag) || issuer == "" || client == "" {
			return "replace these flags with an item of configuration.jwt in a document of kind KubeAuthenticationConfig"
		}
	}
	claim := cmp.Or(flags["oidc-username-claim"], "sub")
	prefix := flags["oidc-username-prefix"]
	if prefix == "" && claim != "email" { // as the API server reads the flags
		prefix = issuer + "#"
	} else if prefix == "-" {
		prefix = ""
	}
	mappings := fmt.Sprintf("username: {claim: %q, prefix: %q}", claim, prefix)
	if groups := flags["oidc-groups-claim"]; groups != "" {
		mappings += fmt.Sprintf(", groups: {claim: %q, prefix: %q}", groups, flags["oidc-groups-prefix"])
	}
	return fmt.Sprintf(
		"replace these flags with the document `{apiVersion: v1alpha1, kind: KubeAuthenticationConfig, configuration: "+
			"{anonymous: {enabled: true, conditions: [{path: /livez}, {path: /readyz}, {path: /healthz}]}, "+
			"jwt: [{issuer: {url: %q, audiences: [%q]}, claimMappings: {%s}}]}}`", issuer, client, mappings)
}

// proxySettings are the places of common flags of kube-proxy in its document.
var proxySettings = map[string]string{
	"metrics-bind-address": "config: {metricsBindAddress: %q}", "healthz-bind-address": "config: {healthzBindAddress: %q}",
	"proxy-mode": "mode: %q", "ipvs-scheduler": "config: {ipvs: {scheduler: %q}}",
	"ipvs-strict-arp": "config: {ipvs: {strictARP: %s}}",
}

func proxyFlagNotes(doc *yaml.Node) (notes []note) {
	_, flags := lookup(doc, proxyFlagsKey)
	for _, pair := range pairsOf(flags) {
		do := "write it as a field of KubeProxyConfiguration, in config of a document of kind KubeProxyConfig"
		if place, known := proxySettings[pair[0].Value]; known {
			do = "replace it with the document `{apiVersion: v1alpha1, kind: KubeProxyConfig, " + fmt.Sprintf(place,
				pair[1].Value) + "}`"
		}
		if !isDirective(pair[0]) && pair[1].Kind != yaml.MappingNode {
			notes = append(notes, olderOnly(pair[0].Line, proxyFlagsKey+"."+pair[0].Value, do))
		}
	}
	return notes
}

// foreignAddresses finds fixed addresses of interfaces outside the private network.
func (r *Renderer) foreignAddresses(doc *yaml.Node) (notes []note) {
	const key = "machine.network.interfaces"
	for _, device := range itemsIn(doc, key) {
		if keyIn(device, []string{"wireguard", "dummy"}) != nil {
			continue // it has a network of its own
		}
		for _, address := range itemsIn(device, "addresses") {
			p, err := netip.ParsePrefix(address.Value)
			cidr := r.estate.NodeRange()
			if err == nil && p.Addr().Is4() && p.Addr().IsGlobalUnicast() && !cidr.Contains(p.Addr()) {
				notes = append(notes,
					note{address.Line, fmt.Sprintf("%s has the address %s outside network.cidr %s, and the node may be unreachable; "+
						"remove it: nodes get their address by DHCP", key, p, cidr)})
			}
		}
	}
	return notes
}
