package profile

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"bastide/internal/estate"
	edgeingress "bastide/internal/estate/ingress"
)

// routerFolder is where the proxy has its ConfigMap.
const routerFolder = "/etc/edge"

// The priorities of all routes and Ingresses lie between these.
const (
	lowestPriority  = 1
	closedPriority  = 1_999_999_999
	highestPriority = 2_000_000_000
)

// routerFile is the configuration of the routers that the edge has besides routes and Ingresses.
type routerFile struct{ strings.Builder }

// ownRouters returns that configuration, or nothing for a proxy that cannot read it.
func ownRouters(g estate.Edge, closed []edgeingress.ClosedPath) string {
	if !g.HasOwnRouters() {
		return ""
	}

	var f routerFile
	f.WriteString("http:\n  middlewares:\n    refuse: {ipAllowList: {sourceRange: [255.255.255.255/32]}}\n")
	for _, mark := range []string{estate.EdgeNoRoute, estate.EdgeClosed} {
		fmt.Fprintf(&f.Builder, "    %s: {headers: {customResponseHeaders: {%s: %[1]s}}}\n", mark, estate.EdgeHeader)
	}
	if g.Traefik.Retry {
		fmt.Fprintf(&f.Builder, "    %s: %s\n", retryMiddleware, retryDefinition)
	}
	f.WriteString("  routers:\n")

	// Traefik's 404 is that of many applications, so bastide's own requests get another answer.
	f.add("no-route", fmt.Sprintf("Header(`User-Agent`, `%s`)", estate.EdgeUserAgent), lowestPriority, estate.EdgeNoRoute)
	f.addAddressLists(g.Hosts)
	f.addClosedPaths(closed)
	return f.String()
}

func (f *routerFile) add(name, rule string, priority int, middlewares ...string) {
	fmt.Fprintf(&f.Builder, `    %s:
      rule: %q
      ruleSyntax: default
      priority: %d
      entryPoints: [https]
      tls: {}
      middlewares: [%s]
      service: noop@internal
`, name, rule, priority, strings.Join(middlewares, ", "))
}

// addAddressLists refuses all other addresses at the hosts with cidrs. So a route or an Ingress need not know of the
// list, and cannot leave it out.
func (f *routerFile) addAddressLists(hosts []estate.EdgeHost) {
	for i, h := range hosts {
		var listed []string
		for _, r := range h.CIDRs {
			listed = append(listed, fmt.Sprintf("ClientIP(`%s`)", r.Masked()))
		}
		if listed != nil {
			rule := "Host(`" + h.Name + "`) && !(" + strings.Join(listed, " || ") + ")"
			f.add(fmt.Sprint("strangers-", i), rule, highestPriority, "refuse")
		}
	}
}

// Traefik routes by the path as it was sent. Applications may also take an encoded slash or a backslash for a slash,
// drop what follows a semicolon, and ignore case.
const (
	slash      = `(/|%2F|\\)`
	separator  = `(((;|%3B)[^/]*)?` + slash + `)+`
	segmentEnd = `(` + slash + `|;|%3B|$)`
	// dotSegment finds the . and .. that Traefik has not resolved. They can lead from any path to a closed one.
	dotSegment = `(?i)` + slash + `\.\.?` + segmentEnd
)

func (f *routerFile) addClosedPaths(closed []edgeingress.ClosedPath) {
	var hosts []string
	for i, c := range closed {
		host := "Host(`" + c.Host + "`)"
		rule := host + " && PathRegexp(`" + everySpelling(c.Path) + "`)"
		for _, open := range c.Except {
			rule += " && !PathRegexp(`" + exactSpelling(open) + "`)"
		}
		fmt.Fprintf(&f.Builder, "    # %s\n", c)
		f.add(fmt.Sprint("closed-", i), rule, closedPriority, estate.EdgeClosed, "refuse")

		if !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
			f.add(fmt.Sprint("dots-", i), host+" && PathRegexp(`"+dotSegment+"`)", closedPriority, estate.EdgeClosed, "refuse")
		}
	}
}

// everySpelling returns a regular expression for all requests that an application could take for a path.
func everySpelling(p edgeingress.Path) string {
	text, end := p.Text, ""
	switch p.Match {
	case edgeingress.Exact:
		text = p.Trimmed()
		end = "(" + separator + `)?((;|%3B)[^/]*)?$`
	case edgeingress.Prefix:
		text = p.Trimmed()
		end = segmentEnd
	default:
	}
	return "(?i)^" + strings.ReplaceAll(quotePath(text), "/", separator) + end
}

// exactSpelling returns a regular expression for the requests that Traefik gives to a served path.
func exactSpelling(p edgeingress.Path) string {
	if p.Match == edgeingress.Exact {
		return "^" + quotePath(p.Text) + "$"
	}
	return "^" + quotePath(p.Trimmed()) + "(/|$)"
}

// quotePath writes each special character as its number, so that a path stays text in a regular expression, in a rule,
// and in the Go template as which Traefik reads the file.
func quotePath(path string) string {
	var quoted strings.Builder
	for _, r := range path {
		switch {
		case r > unicode.MaxASCII:
			fmt.Fprintf(&quoted, `\x{%X}`, r)
		case unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune("/_-", r):
			quoted.WriteRune(r)
		default:
			fmt.Fprintf(&quoted, `(\x%02X|%%%02[1]X)`, r)
		}
	}
	return quoted.String()
}
