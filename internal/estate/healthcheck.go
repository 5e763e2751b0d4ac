package estate

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/google/cel-go/cel"
	"go.yaml.in/yaml/v4"
)

// Objects names what the check reads.
func (h HealthCheck) Objects() string {
	switch {
	case h.Name == "" && h.Namespace == "":
		return "each " + h.Kind
	case h.Name == "":
		return "each " + h.Kind + " in " + h.Namespace
	}
	return h.Kind + " " + strings.TrimPrefix(h.Namespace+"/"+h.Name, "/")
}

func (h HealthCheck) String() string {
	return h.Objects() + ": " + strings.Join(strings.Fields(string(h.Expr)), " ")
}

// Limit is how long a node waits for the check.
func (h HealthCheck) Limit() time.Duration {
	d, _ := time.ParseDuration(h.Timeout) // validation has checked it
	return d
}

// objectParts are the fields of an object that are variables of their own.
var objectParts = []string{"metadata", "spec", "status"}

var celOfChecks = sync.OnceValues(func() (*cel.Env, error) {
	options := []cel.EnvOption{cel.OptionalTypes(), cel.CrossTypeNumericComparisons(true),
		cel.Variable("object", cel.DynType)}
	for _, name := range objectParts {
		options = append(options, cel.Variable(name, cel.DynType))
	}
	return cel.NewEnv(options...)
})

// mostCost bounds the work of one evaluation, as Kubernetes does for its own rules.
const mostCost = 1_000_000

var errNoCondition = errors.New("its result is not true or false")

// Condition compiles the expression. The function that it returns takes an object, as JSON has it.
func (h HealthCheck) Condition() (func(object map[string]any) (bool, error), error) {
	env, err := celOfChecks()
	if err != nil {
		return nil, err
	}
	ast, issues := env.Compile(string(h.Expr))
	if found := issues.Errors(); len(found) > 0 {
		return nil, errors.New(strings.TrimSuffix(found[0].Message, " (in container '')"))
	}
	if t := ast.OutputType(); !t.IsExactType(cel.BoolType) && !t.IsExactType(cel.DynType) {
		return nil, errNoCondition
	}
	program, err := env.Program(ast, cel.CostLimit(mostCost))
	if err != nil {
		return nil, err
	}
	return func(object map[string]any) (bool, error) {
		variables := map[string]any{"object": object}
		for _, name := range objectParts {
			variables[name] = object[name]
			if object[name] == nil {
				variables[name] = map[string]any{}
			}
		}
		result, _, err := program.Eval(variables)
		if err != nil {
			return false, err
		}
		holds, is := result.Value().(bool)
		if !is {
			return false, errNoCondition
		}
		return holds, nil
	}, nil
}

var (
	groupVersion  = regexp.MustCompile(`^([a-z0-9]([a-z0-9.-]*[a-z0-9])?/)?v[0-9][a-z0-9]*$`)
	kindName      = regexp.MustCompile(`^[A-Z][A-Za-z0-9]*$`)
	namespaceName = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)
	objectName    = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9.:_@-]*$`)
)

func (s *source) decodeExpression(n *yaml.Node, v reflect.Value, path string) {
	if n.Kind != yaml.ScalarNode || n.ShortTag() != "!!str" {
		s.refuseType(n, path, "a condition in CEL", `write one such as status.phase == "Ready", in single quotes`)
		return
	}
	v.SetString(strings.TrimSpace(n.Value))
}

func (s *source) validateHealthChecks(checks []HealthCheck) {
	for i, h := range checks {
		path := indexed("healthChecks", i)
		for _, f := range []struct {
			key, value string
			form       *regexp.Regexp
			example    string
		}{
			{"apiVersion", h.APIVersion, groupVersion, "apps/v1"}, {"kind", h.Kind, kindName, "StatefulSet"},
			{"namespace", h.Namespace, namespaceName, "rook-ceph"}, {"name", h.Name, objectName, "rook-ceph"},
		} {
			if f.value != "" && !f.form.MatchString(f.value) {
				s.refuse(path+"."+f.key, fmt.Sprintf("%s is no %s of Kubernetes", quoted(f.value), f.key),
					"the check could find no object",
					"write it as the object's manifest does, such as "+f.example)
			}
		}
		if h.Expr != "" {
			if _, err := h.Condition(); err != nil {
				s.refuse(path+".expr", "is not a condition in CEL", err.Error(),
					`write one about metadata, spec, status or object, such as status.phase == "Ready"`)
			}
		}
		if d := h.Limit(); d < time.Second || d > 24*time.Hour {
			s.refuse(path+".timeout", quoted(h.Timeout)+" is not a time from 1s to 24h", "a node waits that long for the check",
				"write a number and s, m or h, such as 30m")
		}
	}
}
