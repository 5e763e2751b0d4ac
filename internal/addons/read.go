package addons

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/cache"
	"bastide/internal/addons/chart"
	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/addons/source"
	"bastide/internal/addons/tenants"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/mask"
	"bastide/internal/secretref"
)

// addOn is one add-on of the file.
type addOn struct {
	name    string
	objects []*kube.Object
	hooks   []chart.Hook // of a chart, in Helm's order; they are not among the objects
	release digester     // digest of a chart as it was rendered, before its random values are drawn
	content digester     // the same for the ID of a plan
	cache   *cache.Cache
	files   map[object.Ref]string // the path of the file that has an object; empty for charts
	notes   []string              // what a person should know of a chart
	leftOut []string              // hooks of a chart that are not applied
	random  *randomFiller         // of a chart that makes secrets; see drawn
	missing error                 // why there are no objects: they are not downloaded, or have a mistake
	filled  secretFill
	paths   pathCloser // of the edge
	foreign foreign    // once the cluster has been read

	application bool   // it is the user's own
	namespace   string // of a chart's release
}

// Check refuses an estate whose add-ons are not Kubernetes objects. It returns warnings. It
// needs no network: charts that are not downloaded get a warning.
func Check(e *estate.Estate) ([]string, error) {
	all, err := readFilled(e, profile.Facts{})
	if err != nil {
		return nil, err
	}
	for i, a := range all {
		own := slices.ContainsFunc(e.Addons.Manifests, func(m estate.Manifests) bool { return m.Name == a.name }) ||
			len(e.OwnValues(a.name)) > 0 ||
			slices.ContainsFunc(e.Addons.Charts, func(c estate.Chart) bool { return c.Name == a.name })
		if a.missing != nil && own { // a built-in add-on with bastide's values has nothing to check
			what := "its values are"
			if a.files != nil {
				what = "it is"
			}
			all[i].notes = []string{what + " not checked: " + a.missing.Error()}
		}
	}

	needs := unmetWarnings(e, supplyOf(e, all), all...)
	return slices.Concat(warnings(all), claimWarnings(e, all), needs, tenants.MisspeltKindWarnings(e, objectsOf(all))), nil
}

func warnings(all []addOn) []string {
	var out []string
	for _, a := range all {
		for _, note := range a.notes {
			out = append(out, "the add-on "+a.name+": "+note)
		}
	}
	return out
}

// read reads the manifests that the estate names, and renders its charts.
func read(e *estate.Estate, f profile.Facts) ([]addOn, error) {
	all, err := readFilled(e, f)
	for _, a := range all {
		err = cmp.Or(err, a.missing) // without its objects, they would be deleted
	}
	if err != nil {
		return nil, err
	}
	return all, nil
}

// readPresent is read, but charts that are not downloaded are no error. If one add-on has a mistake,
// it gives the others too.
func readPresent(e *estate.Estate, f profile.Facts) ([]addOn, error) {
	first := owners{}
	var out []addOn
	var failed error
	for _, p := range e.Profiles() {
		objects, err := profile.Objects(e, p.Name, f)
		if err != nil {
			return nil, &mistake{p.Name, err}
		}
		if len(objects) == 0 {
			continue // it has a chart
		}
		if err := first.add("the profile "+p.Name, objects); err != nil {
			return nil, &mistake{p.Name, err}
		}
		out = append(out, addOn{name: p.Name, objects: objects})
	}
	for _, m := range e.Manifests() {
		a, err := readManifests(e, f, m, first)
		failed = cmp.Or(failed, err)
		out = append(out, a)
	}
	out, err := renderCharts(e, f, out, first)
	addSecretsKeyNamespace(e, out, first)
	addRouteNamespaces(e, out)
	addLoginNamespaces(e, out)
	addManifestNamespaces(e, out)
	out = definedScopes(out).apply(out)
	for i, a := range out {
		out[i].application = IsApplication(e, a.name)
	}
	yieldToDefaultOfFile(out)
	reviewIngresses(e, out)
	err = cmp.Or(err, closePathsOfFile(e, f, out))
	out, unfit := withMaintain(e, f, out, first)
	if wrong := findDuplicate(out); wrong != nil && err == nil {
		err = wrong
	}
	for _, a := range out {
		if tooMany := refuseOversized("the add-on "+a.name, a.objects); tooMany != nil && err == nil {
			err = &mistake{a.name, tooMany}
		}
	}
	kept := cacheOf(e, f)
	for i, a := range out {
		out[i].cache = kept
		out[i].objects = a.chart().WithNamespaces()
		out[i].release = func() (string, error) { return a.digest(f) }
		out[i].content = func() (string, error) { return a.contentDigest(e, f) }
	}
	return out, errors.Join(failed, err, unfit)
}

// readManifests returns the add-on of an entry of addons.manifests, and its first mistake.
func readManifests(e *estate.Estate, f profile.Facts, m estate.Manifests, first owners) (a addOn, failed error) {
	a = addOn{name: m.Name, files: map[object.Ref]string{}}
	if err := e.FileError(m.Name); err != nil { // a pattern without files would look like an add-on without objects
		a.missing = &mistake{m.Name, err}
		return a, a.missing
	}

	fail := func(err error) {
		if errors.Is(err, source.ErrMissing) {
			a.missing = err
		} else if err != nil {
			a.missing = &mistake{m.Name, err}
			failed = cmp.Or(failed, a.missing)
		}
	}

	var all []manifest
	for _, file := range m.Files {
		read, err := readManifest(e, f, file)
		fail(err)
		all = append(all, read)
	}
	if m.Kustomization != "" {
		built, err := readKustomization(e, f, m.Kustomization)
		fail(err)
		all = append(all, built)
	}

	defined := scopesDefinedBy(all)
	for _, one := range all {
		err := one.place(m.Namespace, defined)
		if err == nil {
			err = a.addManifest(one, first)
		}
		fail(err)
	}
	return a, failed
}

// readManifest reads a local or a downloaded manifest.
func readManifest(e *estate.Estate, f profile.Facts, file string) (manifest, error) {
	path := file
	var text []byte
	var err error
	if estate.IsAddress(file) {
		text, err = source.Read(e, file)
	} else {
		path = e.Path(file)
		if text, err = os.ReadFile(path); err != nil {
			err = outcome.Refuse("cannot read "+file, err.Error(), "correct addons.manifests")
		} else { // a download is not the user's text
			text, err = secretref.Fill(e, secretref.Manifest, file, text)
		}
	}
	if err != nil {
		return manifest{}, err
	}

	objects, err := manifestObjects(e, f, file, text)
	return manifest{file, path, objects}, err
}

// readKustomization builds the kustomization in a folder.
func readKustomization(e *estate.Estate, f profile.Facts, folder string) (manifest, error) {
	text, err := secretref.FillKustomization(e, folder)
	if err != nil {
		return manifest{}, err
	}

	name := secretref.KustomizationName(folder)
	objects, err := manifestObjects(e, f, name, text)
	return manifest{name, e.Path(folder), objects}, err
}

// addManifest adds the objects of a manifest, unless another file has one of them.
func (a *addOn) addManifest(m manifest, first owners) error {
	if err := first.add(m.name, m.objects); err != nil {
		return err
	}

	for _, o := range m.objects {
		a.files[object.RefOf(o)] = m.path
	}
	a.objects = append(a.objects, m.objects...)
	return nil
}

// mistake is an error of one add-on.
type mistake struct {
	addOn string
	error
}

func (m *mistake) Unwrap() error { return m.error }

// check refuses objects that every API server would refuse. It removes repeated entries, which only an apply refuses.
func check(file string, objects []*kube.Object) error {
	for _, o := range objects {
		r := object.RefOf(o)
		if err := misfit(o); err != nil {
			why := secretsOf(o).From(mask.Decoding(err.Error()))
			if r.Kind == "Secret" { // it could quote a value
				why = "a value is not text, one in data is not base64, or it has an unknown field"
			}
			return outcome.Refuse(fmt.Sprintf("%s: Kubernetes would refuse %s", file, r), why, "correct it there")
		}
		if size := dataSize(o); size > core.MaxSecretSize {
			return outcome.Refuse(fmt.Sprintf("%s: Kubernetes would refuse %s", file, r),
				fmt.Sprintf("its values have %d bytes, and the limit is 1 MiB", size), "split it, or put the data into an image")
		}
		if err := dropRepeated(file, o); err != nil {
			return err
		}
	}
	return nil
}

// owners knows by the objects' keys which file or chart has them.
type owners map[object.Ref]string

func (w owners) add(file string, objects []*kube.Object) error {
	for _, o := range objects {
		r := object.RefOf(o)
		encode(o)
		lasting(o)
		if other, twice := w[r.Key()]; twice {
			return outcome.Refuse(fmt.Sprintf("%s has %s, and so does %s", file, r, other), "each object belongs to one add-on",
				"remove one of the two")
		}
		w[r.Key()] = file
	}
	return nil
}

// encode writes the stringData of a Secret into its data, as the API server does. Otherwise
// bastide would own no field of data: removed keys would stay, and those of others would be
// overwritten.
func encode(o *kube.Object) {
	texts, found, err := unstructured.NestedStringMap(o.Object, "stringData")
	if o.GetKind() != "Secret" || !found || err != nil {
		return // the API server refuses other values
	}
	data, _, err := unstructured.NestedStringMap(o.Object, "data")
	if err != nil {
		return
	}
	if data == nil {
		data = map[string]string{}
	}
	for key, text := range texts {
		data[key] = base64.StdEncoding.EncodeToString([]byte(text))
	}
	delete(o.Object, "stringData")
	_ = unstructured.SetNestedStringMap(o.Object, data, "data") // the object is a map
}
