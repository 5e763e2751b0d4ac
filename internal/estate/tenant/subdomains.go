package tenant

import (
	"strings"
	"sync"

	"github.com/google/cel-go/cel"

	"bastide/internal/estate"
)

// AppSeparator stands between an application and its namespace in a name below a wildcard for tenants.
const AppSeparator = "--"

// ownSubdomain holds if host is NAMESPACE or APP--NAMESPACE, followed by the suffix of a wildcard. The API server
// applies it to new routes, and OwnsSubdomain to those that exist.
//
// Neither part can contain the separator, or begin or end with a dash, so a name has one reading and one owner. APP has
// no dot, because the certificate covers one label. Browsers would show a name that begins with xn-- in other letters,
// which could look like another tenant's. A namespace's name has no character that is special in a pattern.
const ownSubdomain = `host.endsWith(suffix) && size(host) - size(suffix) <= 63 && !host.startsWith('xn--') &&
	!` + ambiguousNamespace + ` &&
	host.matches('^([a-z0-9]+(-[a-z0-9]+)*` + AppSeparator + `)?' + request.namespace +
		'.{' + string(size(suffix)) + '}$')`

// ambiguousNamespace holds for a namespace such as a--b, whose name is also that of the application a of b.
const ambiguousNamespace = `request.namespace.contains('` + AppSeparator + `')`

var ownSubdomainProgram = sync.OnceValues(func() (cel.Program, error) {
	env, err := cel.NewEnv(cel.Variable("host", cel.StringType), cel.Variable("suffix", cel.StringType),
		cel.Variable("request.namespace", cel.StringType))
	if err != nil {
		return nil, err
	}

	ast, issues := env.Compile(ownSubdomain)
	if issues.Err() != nil {
		return nil, issues.Err()
	}
	return env.Program(ast)
})

// OwnsSubdomain reports whether a namespace may route a name below a wildcard for tenants. Like admission, it says no
// if the rule cannot be evaluated.
func OwnsSubdomain(namespace, host string, wildcard estate.EdgeHost) bool {
	program, err := ownSubdomainProgram()
	if err != nil {
		return false
	}

	holds, _, err := program.Eval(map[string]any{
		"host": host, "suffix": wildcard.Suffix(), "request.namespace": namespace,
	})
	return err == nil && holds.Value() == true
}

// HasSubdomains reports whether the name of a namespace lets it have any name below a wildcard for tenants.
func HasSubdomains(namespace string) bool { return !strings.Contains(namespace, AppSeparator) }
