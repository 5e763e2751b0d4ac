package api

import (
	"strings"
	"sync"

	"github.com/google/cel-go/cel"
)

// A rule's condition is an expression of CEL. The region judges those about a resource when the value of a
// secret is read, and when secrets are listed. It takes all others, such as on the caller's address, as true.

var conditions = sync.OnceValues(func() (*cel.Env, error) { return cel.NewEnv() })

// parseCondition checks only the syntax, as Scaleway does.
func parseCondition(text string) (cel.Program, error) {
	env, err := conditions()
	if err != nil {
		return nil, err
	}
	tree, issues := env.Parse(text)
	if issues.Err() != nil {
		return nil, issues.Err()
	}
	return env.Program(tree)
}

// admits says whether the rule's condition holds for a secret. Its name there includes its folder.
func (r policyRule) admits(s *secret) bool {
	return r.holdsFor(map[string]string{"id": s.ID, "name": strings.TrimSuffix(s.Path, "/") + "/" + s.Name,
		"locality": s.Region})
}

func (r policyRule) asksForResource() bool { return strings.Contains(r.Condition, "resource.") }

func (r policyRule) holdsFor(resource map[string]string) bool {
	if !r.asksForResource() {
		return true
	}
	program, err := parseCondition(r.Condition)
	if err != nil {
		return false
	}
	result, _, err := program.Eval(map[string]any{"resource": resource})
	return err == nil && result.Value() == true
}

// judged returns a key with only the rules whose conditions hold, and without those conditions.
func (k Credential) judged(holds func(policyRule) bool) Credential {
	all := k.rules
	k.rules = nil
	for _, r := range all {
		if holds(r) {
			r.Condition = ""
			k.rules = append(k.rules, r)
		}
	}
	return k
}

// mayListSecrets refuses a key whose right to list has a condition on the resource. As Scaleway documents, a listing
// has no resource, so only a condition with !has(resource.id) admits it.
func (c *call) mayListSecrets() error {
	k := c.granted.judged(func(r policyRule) bool { return r.holdsFor(map[string]string{}) })
	need := right{product: "secret-manager", action: "read", kind: "secret", project: c.query("project_id")}
	if !k.may(need) {
		return need.refused()
	}
	return nil
}

// mayReveal refuses the value of a secret that the conditions of a key's rules leave out.
func (c *call) mayReveal(s *secret) error {
	k := c.granted.judged(func(r policyRule) bool { return r.admits(s) })
	need := right{product: "secret-manager", action: "access", kind: "secret", project: s.Project}
	if !k.may(need) {
		return need.refused()
	}
	return nil
}
