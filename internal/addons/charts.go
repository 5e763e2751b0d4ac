package addons

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os"
	"slices"

	helm "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/addons/chart"
	"bastide/internal/addons/profile"
	"bastide/internal/addons/source"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/mask"
	"bastide/internal/secretref"
)

// renderCharts adds the charts of the estate. A chart sees the kinds that the add-ons above
// it bring, so that a plan without a cluster has the same objects as one with it.
func renderCharts(e *estate.Estate, f profile.Facts, all []addOn, first owners) ([]addOn, error) {
	var kinds []string
	for _, a := range all {
		kinds = append(kinds, chart.Kinds(a.objects)...)
	}
	before, list := len(all), charts(e)
	var failed []error
	for _, c := range list {
		a, err := renderChart(e, f, c, kinds)
		if err == nil {
			err = first.add("the chart "+c.Name, a.objects)
		}
		if err != nil { // the others do not depend on it
			a = addOn{name: c.Name, missing: &mistake{c.Name, err}}
			failed = append(failed, a.missing)
		}
		kinds = append(kinds, chart.Kinds(a.objects)...)
		all = append(all, a)
	}
	for i, c := range list {
		failed = append(failed, addNamespace(all, &all[before+i], c))
	}
	if err := errors.Join(failed...); err != nil {
		return all, err
	}
	if err := checkProfiles(e, all); err != nil {
		return all, &mistake{estate.CiliumName, err}
	}
	if err := checkEdge(e); err != nil {
		return all, &mistake{estate.CertManagerName, err}
	}
	return all, checkControllers(all)
}

func renderChart(e *estate.Estate, f profile.Facts, c estate.Chart, kinds []string) (addOn, error) {
	a := addOn{name: c.Name, namespace: cmp.Or(c.Namespace, metav1.NamespaceDefault)}
	if err := e.FileError(c.Name); err != nil {
		return a, err
	}

	values, err := valuesOf(e, c)
	if err != nil {
		return a, err
	}
	content, err := chartDigest(e, c)
	if errors.Is(err, source.ErrMissing) {
		a.missing = err
		return a, nil
	}
	if err != nil {
		return a, err
	}
	release := chart.Release{Name: c.Name, Namespace: c.Namespace, Kubernetes: e.Kubernetes.Version, Kinds: kinds,
		Values: values}
	done, err := render(e, f, c, content, release)
	if err != nil {
		return a, withoutValues(err, values)
	}
	a.random = randomOf(e, f, c, release, done.Random)
	var own []*kube.Object
	switch {
	case c.Name == estate.ArgoCDName && e.GitOps != nil:
		own, err = profile.Objects(e, c.Name, f)
	case c.Name == estate.CiliumName:
		own, err = certificates(e, f)
	}
	a.objects = slices.Concat(own, done.Objects)
	a.hooks = done.Hooks
	a.notes = done.Warnings
	a.leftOut = done.LeftOut
	return a, err
}

func load(e *estate.Estate, c estate.Chart) (*helm.Chart, error) {
	if c.Path == "" {
		return source.Load(e, source.Of(c))
	}
	if err := checkDefaults(e, c.Path); err != nil {
		return nil, err
	}
	loaded, err := loader.Load(e.Path(c.Path))
	if err != nil {
		return nil, outcome.Refuse(c.Path+" is not a Helm chart", mask.Decoding(err.Error()), "correct addons.charts")
	}
	return loaded, nil
}

// Download gets the charts and manifests of the estate that are elsewhere and not yet in its cache.
func Download(ctx context.Context, o source.Options, e *estate.Estate) error {
	return source.Download(ctx, o, e, Remote(e))
}

// Remote lists the charts and manifests of the estate that have to be downloaded.
func Remote(e *estate.Estate) []source.Chart {
	var remote []source.Chart
	for _, c := range charts(e) {
		if c.Path == "" {
			remote = append(remote, source.Of(c))
		}
	}
	for _, m := range e.Manifests() {
		for _, file := range m.Files {
			if estate.IsAddress(file) {
				remote = append(remote, source.Manifest(file))
			}
		}
	}
	return remote
}

// BuiltIn names the built-in add-on of each chart and manifest in Remote that the file does not list itself.
func BuiltIn(e *estate.Estate) map[source.Chart]string {
	out := map[source.Chart]string{}
	for _, p := range chartedProfiles(e) {
		out[source.Of(p.Chart)] = p.Name
	}
	if e.GitOps != nil {
		out[source.Of(argoCDChart(e).Chart)] = estate.ArgoCDName
	}
	if e.Addons.Gateway.On() {
		out[source.Manifest(e.Manifests()[0].Files[0])] = estate.GatewayName
	}
	for _, c := range e.Addons.Charts {
		delete(out, source.Of(c))
	}
	return out
}

// valuesOf merges the values of a chart as Helm does, and reads numbers as it does.
func valuesOf(e *estate.Estate, c estate.Chart) (map[string]any, error) {
	own, err := json.Marshal(c.Values)
	if err != nil {
		return nil, err
	}
	merged := map[string]any{}
	for _, file := range append(slices.Clone(c.ValuesFiles), "") {
		text := own
		if file != "" {
			if text, err = os.ReadFile(e.Path(file)); err != nil {
				return nil, outcome.Refuse("cannot read "+file, err.Error(), "correct addons.charts")
			}
		}
		if file == "" {
			text, err = secretref.FillInline(e, c.Name, text)
		} else {
			text, err = secretref.Fill(e, secretref.Values, file, text)
		}
		if err != nil {
			return nil, err
		}
		values, err := decodeValues(file, text)
		if err != nil {
			return nil, err
		}
		merged = loader.MergeMaps(merged, values)
	}
	return merged, nil
}
