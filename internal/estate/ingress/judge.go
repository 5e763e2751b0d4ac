package ingress

import (
	"cmp"
	"sync"

	"github.com/google/cel-go/cel"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/estate"
)

// ClassOf is the class that an Ingress names, or empty.
func ClassOf(o *unstructured.Unstructured) string {
	class, _, _ := unstructured.NestedString(o.Object, "spec", "ingressClassName")
	return cmp.Or(class, o.GetAnnotations()[ClassAnnotation])
}

// Hidden says whether an Ingress has the label Unserved.
func Hidden(o *unstructured.Unstructured) bool {
	_, has := o.GetLabels()[Unserved]
	return has
}

// Judge applies the rules of an estate.
type Judge struct {
	rules    []rule
	programs func() ([]cel.Program, error)
}

// NewJudge compiles the rules when they are first needed.
func NewJudge(e *estate.Estate) Judge { return judgeOf(rules(e)) }

func judgeOf(all []rule) Judge {
	return Judge{all, sync.OnceValues(func() ([]cel.Program, error) { return compile(all) })}
}

// compiled has the programs by their expressions, because a run judges with the same rules several times.
var compiled sync.Map

func compile(all []rule) ([]cel.Program, error) {
	env, err := cel.NewEnv(cel.OptionalTypes(),
		cel.Variable("object", cel.DynType), cel.Variable("variables", cel.DynType))
	if err != nil {
		return nil, err
	}
	programs := make([]cel.Program, len(all))
	for i, r := range all {
		if program, known := compiled.Load(r.expression); known {
			programs[i] = program.(cel.Program)
			continue
		}

		ast, issues := env.Compile(r.expression)
		if issues.Err() != nil {
			return nil, issues.Err()
		}
		if programs[i], err = env.Program(ast); err != nil {
			return nil, err
		}
		compiled.Store(r.expression, programs[i])
	}
	return programs, nil
}

// Refusal says why the edge must not serve an Ingress, and what to do. It is empty if it may.
func (j Judge) Refusal(o *unstructured.Unstructured, ofTenant bool) string {
	return cmp.Or(j.violations(o, ofTenant)...)
}

var warningJudge = judgeOf(warnings)

// Warnings say where the edge serves an Ingress otherwise than its author meant, and what to do.
func Warnings(o *unstructured.Unstructured) []string { return warningJudge.violations(o, false) }

// violations returns the messages of the rules that do not hold.
func (j Judge) violations(o *unstructured.Unstructured, ofTenant bool) (messages []string) {
	programs, err := j.programs()
	if err != nil {
		return []string{"it could not be checked: " + err.Error()}
	}

	variables := map[string]any{"ns": cmp.Or(o.GetNamespace(), "default"), "tenant": ofTenant}
	input := map[string]any{"object": withoutNulls(o.Object), "variables": variables}
	for i, program := range programs {
		if holds, _, err := program.Eval(input); err != nil || holds.Value() != true {
			messages = append(messages, j.rules[i].message)
		}
	}
	return messages
}

// withoutNulls drops the empty keys that charts write, as the API server does.
func withoutNulls(value any) any {
	switch v := value.(type) {
	case map[string]any:
		fields := map[string]any{}
		for key, field := range v {
			if field != nil {
				fields[key] = withoutNulls(field)
			}
		}
		return fields
	case []any:
		items := make([]any, len(v))
		for i, item := range v {
			items[i] = withoutNulls(item)
		}
		return items
	}
	return value
}
