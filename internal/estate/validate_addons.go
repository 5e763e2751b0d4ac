package estate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// maxAddOnName leaves room in the names of objects that are called after an add-on.
const maxAddOnName = 40

// PodSecurityLevels are those of Kubernetes, beginning with the one that allows most.
var PodSecurityLevels = []string{"privileged", "baseline", "restricted"}

func (s *source) validateAddons(e *Estate) {
	s.validateKeys(e)
	a, first := &e.Addons, map[string]string{}
	name := func(path, name string) {
		if name != "" && (!dnsLabel.MatchString(name) || len(name) > maxAddOnName) {
			s.refuse(path+".name", fmt.Sprintf("%q cannot be an add-on's name", brief(name)), "objects in the cluster are named after it",
				fmt.Sprintf("write at most %d lower-case letters, digits and dashes", maxAddOnName))
		}
		if other := first[name]; other != "" && name != "" {
			s.refuse(path+".name", fmt.Sprintf("%q is also the name of %s", brief(name), other), "an add-on is found by its name",
				"choose another name")
		}
		first[name] = path
	}
	for _, p := range e.Profiles() {
		first[p.Name] = "a profile of bastide"
	}
	if e.GitOps != nil {
		first[ArgoCDName] = "the add-on of gitops"
	}
	if a.Sandbox.On() && !e.AnyPoolHas(GVisorExtension) && e.Tenants == nil {
		// tenants have their own rule, and may have only Kata
		s.refuse("addons.sandbox.enabled", "needs gVisor, which the nodes do not have", "pods that ask for it would never start",
			"add "+GVisorExtension+" to talos.extensions, or to the extensions of a pool")
	}
	if e.CiliumGateways() && !a.Cilium.On() && !s.silenced("edge.proxy") {
		s.refuse("addons.gateway.enabled", "needs Cilium, which is off", "nothing would serve the Gateways",
			"set addons.cilium.enabled to true; for another program, list the kinds in addons.manifests")
	}
	if !chartVersion.MatchString(a.Gateway.Version) {
		s.refuse("addons.gateway.version", quoted(a.Gateway.Version)+" is not one version", "bastide downloads the kinds of exactly one release",
			"write all three numbers, such as v1.7.1")
	}
	if a.Cilium.On() {
		s.validateChartVersion("addons.cilium.version", a.Cilium.Version)
	}
	for _, c := range ChartAddons {
		if section := c.Section(e); section.On() {
			s.validateChartVersion(c.path()+".version", section.Version)
		}
	}
	for i, m := range a.Manifests {
		path := indexed("addons.manifests", i)
		name(path, m.Name)
		m.validate(s, path)
	}
	for i, c := range a.Charts {
		path := indexed("addons.charts", i)
		name(path, c.Name)
		validateNamespace(s, path+".namespace", c.Namespace)
		if c.PodSecurity != "" && !slices.Contains(PodSecurityLevels, c.PodSecurity) {
			s.refuse(path+".podSecurity", quoted(c.PodSecurity)+" is not a level of Pod Security", "Kubernetes has three",
				"write privileged, baseline or restricted")
		}
		if c.Path != "" {
			s.validateLocalChart(path, c)
		} else {
			s.validateRemoteChart(path, c)
		}
	}
}

func (s *source) validateLocalChart(path string, c Chart) {
	for _, f := range []struct{ key, value string }{{"repository", c.Repository}, {"chart", c.Chart}, {"version", c.Version}, {"digest", c.Digest}} {
		if f.value != "" {
			s.refuse(path+"."+f.key, "does not go with path", "the chart is in "+brief(c.Path)+", and not in a repository", "remove one of the two")
		}
	}
}

// The forms of what finds a chart in a repository.
var (
	chartRepository = regexp.MustCompile(`^(https|oci)://[a-z0-9.-]+(:[0-9]+)?(/[A-Za-z0-9._~/-]*)?$`)
	manifestAddress = regexp.MustCompile(`^https://[a-z0-9.-]+(:[0-9]+)?/[A-Za-z0-9._~/%+-]*[A-Za-z0-9]$`)
	chartName       = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)
	chartVersion    = regexp.MustCompile(`^v?[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?$`)
	ChartDigest     = regexp.MustCompile(`^sha256:[0-9a-f]{64}$`)
)

func (s *source) validateRemoteChart(path string, c Chart) {
	if c.Repository == "" {
		s.refuse(path, "has no chart", "it has neither repository nor path", "add repository and version, or the path of a chart beside this file")
		return
	}
	switch {
	case !chartRepository.MatchString(c.Repository):
		s.refuse(path+".repository", quoted(c.Repository)+" is not the address of a repository",
			"it has to begin with https:// or oci://, and can have no password", "write it as the chart's documentation says, such as https://traefik.github.io/charts")
	case c.Chart != "" && strings.HasPrefix(c.Repository, "oci://"):
		s.refuse(path+".chart", "does not go with oci://", "that address names the chart itself", "remove chart, and end repository with it")
	case c.Chart != "" && !chartName.MatchString(c.Chart):
		s.refuse(path+".chart", quoted(c.Chart)+" cannot be a chart's name", "it has a character that Helm refuses", "write it as the repository does")
	}
	s.validateChartVersion(path+".version", c.Version)
	if c.Digest != "" && !ChartDigest.MatchString(c.Digest) {
		s.refuse(path+".digest", quoted(c.Digest)+" is not a digest", "it is sha256: and 64 digits from 0 to f",
			"copy it from addons.lock, or remove it: that file pins the chart too")
	}
}

func (s *source) validateChartVersion(path, version string) {
	if chartVersion.MatchString(version) {
		return
	}
	what := quoted(version) + " is not one version"
	if version == "" {
		what = "is missing"
	}
	s.refuse(path, what, "with a range or without a version, a new release would change your cluster, and not your file",
		"write all three numbers, such as 41.3.0")
}
