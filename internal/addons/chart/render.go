// Package chart renders Helm charts with Helm's own library. It needs no cluster and no
// network, and the same input gives the same objects on every day and machine.
package chart

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	helm "helm.sh/helm/v4/pkg/chart/v2"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
	"helm.sh/helm/v4/pkg/engine"
	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"

	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// Release is what a chart is rendered for.
type Release struct {
	Name       string
	Namespace  string
	Kubernetes string   // the version, such as 1.36.3
	Kinds      []string // of CustomResourceDefinitions that the cluster has, as Kinds gives them
	Values     map[string]any
}

// Rendered are the objects of a chart in the order in which they are applied.
type Rendered struct {
	Objects  []*kube.Object
	Hooks    []Hook // in Helm's order
	Warnings []string
	LeftOut  []string // tests, and hooks that Helm does not know
}

// Render renders a chart twice, with another clock and other random numbers, and refuses it
// if the objects differ. It changes the chart.
func Render(c *helm.Chart, r Release) (*Rendered, error) {
	out := &Rendered{Warnings: misspelt(c, r.Values)}
	for _, crd := range slices.SortedFunc(slices.Values(c.CRDObjects()),
		func(a, b helm.CRD) int { return strings.Compare(a.Filename, b.Filename) }) {
		objects, err := kube.Decode(crd.File.Data)
		if err != nil {
			return nil, outcome.Refuse("the chart's "+crd.Filename+" is not a Kubernetes manifest", err.Error(),
				"choose another version of the chart")
		}
		out.Objects = append(out.Objects, objects...)
	}
	r.Kinds = append(slices.Clone(r.Kinds), Kinds(out.Objects)...)
	capabilities, err := r.prepare(c)
	if err != nil {
		return nil, err
	}
	var files [2]map[string]string
	var errs [2]error
	var refused error
	var all sync.WaitGroup // the schema takes as long as a rendering
	all.Go(func() { _, refused = r.values(c, capabilities, false) })
	for i := range files {
		all.Go(func() { files[i], errs[i] = r.templates(c, i, capabilities) })
	}
	all.Wait()
	if err := cmp.Or(refused, errs[0], errs[1]); err != nil {
		return nil, err
	}
	crds := len(out.Objects)
	for _, name := range slices.Sorted(maps.Keys(files[0])) {
		if strings.HasSuffix(name, "NOTES.txt") {
			continue
		}
		if err := out.add(name, files[0][name], files[1][name]); err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(out.Objects[crds:], func(a, b *kube.Object) int { return rank(a) - rank(b) })
	sortHooks(out.Hooks)
	for _, o := range slices.Concat(out.Objects, ObjectsOf(out.Hooks)) {
		if o.GetNamespace() == "" && !slices.Contains(clusterWide, o.GetKind()) {
			o.SetNamespace(r.Namespace)
		}
	}
	return out, nil
}

// values are what templates see. The chart's schema judges them, unless trusted says otherwise.
func (r Release) values(c *helm.Chart, capabilities *common.Capabilities, trusted bool) (common.Values, error) {
	options := common.ReleaseOptions{Name: r.Name, Namespace: r.Namespace, Revision: 1, IsInstall: true}
	values, err := util.ToRenderValuesWithSchemaValidation(c, r.Values, options, capabilities, trusted)
	if err != nil {
		return nil, outcome.Refuse("the chart "+c.Name()+" refuses its values", hide(strings.TrimSpace(err.Error()), r.Values),
			"correct values and valuesFiles of the add-on "+r.Name)
	}
	return values, nil
}

// templates renders all files of a chart. Templates can change values, so each round has its own.
func (r Release) templates(c *helm.Chart, round int, capabilities *common.Capabilities) (map[string]string, error) {
	values, err := r.values(c, capabilities, true)
	if err != nil {
		return nil, err
	}
	e := engine.Engine{CustomTemplateFuncs: functions(round)}
	files, err := e.RenderWithContext(context.Background(), c, values)
	if err != nil {
		return nil, outcome.Refuse("the chart "+c.Name()+" cannot be rendered", hide(err.Error(), r.Values),
			"correct values and valuesFiles of the add-on "+r.Name)
	}
	return files, nil
}

// prepare decides which dependencies the chart has, and what it may know of the cluster.
func (r Release) prepare(c *helm.Chart) (*common.Capabilities, error) {
	version, err := common.ParseKubeVersion(r.Kubernetes)
	if err != nil {
		return nil, err
	}
	if wants := c.Metadata.KubeVersion; wants != "" && !chartutil.IsCompatibleRange(wants, version.String()) {
		return nil, outcome.Refuse("the chart "+c.Name()+" does not support Kubernetes "+r.Kubernetes, "it wants "+wants,
			"choose another version of the chart")
	}
	if err := chartutil.ProcessDependencies(c, r.Values); err != nil {
		return nil, outcome.Refuse("the chart "+c.Name()+" refuses its values", hide(err.Error(), r.Values),
			"correct values and valuesFiles of the add-on "+r.Name)
	}
	for _, d := range c.Metadata.Dependencies {
		if !slices.ContainsFunc(c.Dependencies(), func(have *helm.Chart) bool { return have.Name() == d.Name }) {
			return nil, outcome.Refuse("the chart "+c.Name()+" lacks the chart "+d.Name, "its folder charts does not have it",
				"run `helm dependency build` in the chart's folder")
		}
	}
	capabilities := common.DefaultCapabilities.Copy()
	capabilities.KubeVersion, capabilities.APIVersions = *version, append(served(), r.Kinds...)
	return capabilities, nil
}

// add takes the objects of a template. again is its second rendering.
func (out *Rendered) add(template, text, again string) error {
	first, err := decode(template, text)
	if err != nil {
		return err
	}
	if text != again {
		second, err := decode(template, again)
		if err != nil {
			return err
		}
		for i, o := range first {
			if i >= len(second) || !reflect.DeepEqual(o, second[i]) {
				return differs(template, o)
			}
		}
		if len(second) > len(first) {
			return differs(template, second[len(first)])
		}
	}
	for _, o := range first {
		switch h, is := hookOf(o); {
		case is && len(h.Events) == 0:
			out.LeftOut = append(out.LeftOut, fmt.Sprintf("%s %s is left out: Helm applies it only at %s", o.GetKind(), o.GetName(), o.GetAnnotations()["helm.sh/hook"]))
		case is:
			out.Hooks = append(out.Hooks, h)
		default:
			out.Objects = append(out.Objects, o)
		}
	}
	return nil
}

func decode(template, text string) ([]*kube.Object, error) {
	documents := releaseutil.SplitManifests(text)
	var out []*kube.Object
	for i := range len(documents) {
		objects, err := kube.Decode([]byte(documents[fmt.Sprintf("manifest-%d", i)]))
		if err != nil {
			return nil, outcome.Refuse("the template "+template+" does not give a Kubernetes manifest", err.Error(),
				"correct the values of the chart "+chartOf(template))
		}
		out = append(out, objects...)
	}
	return out, nil
}

// rank is the place of a kind in Helm's order of installation. Unknown kinds are last.
func rank(o *kube.Object) int {
	if i := slices.Index(releaseutil.InstallOrder, o.GetKind()); i >= 0 {
		return i
	}
	return len(releaseutil.InstallOrder)
}

// chartOf is the name of the chart that has a template, such as redis for
// app/charts/redis/templates/service.yaml.
func chartOf(template string) string {
	folder, _, _ := strings.Cut(template, "/templates/")
	return path.Base(folder)
}
