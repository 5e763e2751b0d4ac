package addons

import (
	"errors"
	"runtime"
	"strings"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// Rendered is an add-on as text.
type Rendered struct {
	Name string
	Text []byte // YAML
}

// Form is how an add-on is shown.
type Form int

const (
	Masked Form = iota
	WithSecrets
	WithoutSecrets // for git
	Explained      // only the values that bastide gives to charts, and why
)

// Render gives the objects of an add-on, or of all if name is empty. mask replaces the values
// of Secrets, if the form asks for that.
func Render(e *estate.Estate, f profile.Facts, name string, form Form, mask string) ([]Rendered, error) {
	if form == Explained {
		return explain(e, name)
	}
	all, err := readFilled(e, f)
	if err != nil && form == WithSecrets { // with the chart's own words
		all, err = readPresent(e, f)
	}
	if other := (*mistake)(nil); err != nil && (name == "" || !errors.As(err, &other) || other.addOn == name) {
		return nil, err
	}
	var out []Rendered
	for _, a := range all {
		if name != "" && name != a.name {
			continue
		}
		if a.missing != nil {
			return nil, a.missing
		}
		if err := a.refuseSecretsInGit(); err != nil && form == WithoutSecrets {
			return nil, err
		}
		text, err := a.text(form, mask, hasUserValues(e, a.name))
		if err != nil {
			return nil, err
		}
		out = append(out, Rendered{a.name, text})
	}
	if name != "" && len(out) == 0 {
		return nil, noAddOn(name, all)
	}
	return out, nil
}

func noAddOn(name string, all []addOn) error {
	var names []string
	for _, a := range all {
		names = append(names, a.name)
	}
	return outcome.Refuse("there is no add-on "+name, "the add-ons are "+strings.Join(names, ", "), "name one of these")
}

// text is the objects as YAML. If the user supplied values, the masked form has only harmless ones.
func (a addOn) text(form Form, mask string, supplied bool) ([]byte, error) {
	a, err := a.inForm(form)
	if err != nil {
		return nil, err
	}
	var out []byte
	for _, line := range a.leftOut {
		out = append(out, "# "+line+"\n"...)
	}
	texts := make([][]byte, len(a.objects))
	var group errgroup.Group // half the time for a large chart
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i, o := range a.objects {
		group.Go(func() (err error) {
			if o.GetKind() == "Secret" && form == Masked {
				o = masked(o, mask)
			} else if supplied && form == Masked {
				o = onlyHarmless(o, nil)
			}
			texts[i], err = yaml.Marshal(o.Object)
			return err
		})
	}
	err = group.Wait()
	for _, text := range texts {
		out = append(append(out, "---\n"...), text...)
	}
	return out, err
}

// masked is a Secret without its values, wherever they are: annotations can repeat them, and
// a misspelt field can have them.
func masked(o *kube.Object, mask string) *kube.Object {
	out := object.RefOf(o).Object()
	if out.GetNamespace() == "" {
		unstructured.RemoveNestedField(out.Object, "metadata", "namespace")
	}
	out.SetLabels(o.GetLabels())
	for field, value := range o.Object {
		values, isMap := value.(map[string]any)
		switch {
		case field == "apiVersion", field == "kind", field == "metadata":
		case field == "type":
			out.Object[field] = value
		case isMap:
			hidden := map[string]any{}
			for key := range values {
				hidden[key] = mask
			}
			out.Object[field] = hidden
		default:
			out.Object[field] = mask
		}
	}
	return out
}
