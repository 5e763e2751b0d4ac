// Package chart renders Helm charts with Helm's own library. It needs no cluster and no
// network, and the same input gives the same objects on every day and machine. Random values are
// blanks until Fill gives them.
package chart

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"sync"

	"helm.sh/helm/v4/pkg/chart/common"
	helm "helm.sh/helm/v4/pkg/chart/v2"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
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
	Random   *Random  // nil, or the objects have blanks in place of secrets, and only those of Fill may be applied
}

// Render renders a chart, with blanks for its random values. It changes the chart. The files are those that
// the release's values came from, and serve only for warnings.
func Render(c *helm.Chart, release Release, files ...ValuesFile) (*Rendered, error) {
	warnings := append(unread(c, files), misspelt(c, release.Values)...)
	r, err := release.prepare(c)
	if err != nil {
		return nil, err
	}
	warnings = append(warnings, relaxSchemas(c)...)
	var refused error
	var schema sync.WaitGroup // it takes as long as a rendering
	schema.Go(func() { _, refused = r.values(false, false) })
	d := newRandomFuncs(blanks)
	blank, err := r.run(d)
	schema.Wait()
	if err := cmp.Or(refused, err); err != nil {
		return nil, err
	}
	if mentions(c, asksForUpgrade) {
		both := *blank
		err := r.add(&both, d, true)
		if r.upgrades = err == nil && both.upgradeDiffers(); r.upgrades {
			blank = &both
		} else if err != nil && mentions(c, upgradeHook) {
			warnings = append(warnings,
				"the chart cannot be rendered for an upgrade without a cluster, "+
					"so an upgrade runs the hooks that `helm template` shows")
		}
	}
	out := r.result(blank)
	out.Warnings = warnings
	if out.Random, err = r.trace(blank); err == nil && d.readClock {
		r.findTimeFields(blank, out)
	}
	return out, err
}

func blanks(int) callSource { return callSource{} }

// prepare decides which dependencies the chart has, and what it may know of the cluster.
func (release Release) prepare(c *helm.Chart) (*renderer, error) {
	r := &renderer{Release: release, chart: c, decoded: map[string][]*kube.Object{}}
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
	var lacks []string
	for _, d := range c.Metadata.Dependencies {
		if !slices.ContainsFunc(c.Dependencies(), func(have *helm.Chart) bool { return have.Name() == d.Name }) {
			lacks = append(lacks, d.Name)
		}
	}
	if len(lacks) > 0 {
		return nil, outcome.Refuse("the chart "+c.Name()+" lacks the chart "+strings.Join(lacks, " and the chart "),
			"its folder charts does not have it",
			"run `helm dependency build` in the chart's folder")
	}
	// Only now the chart has lost the dependencies that are off, and their definitions.
	for _, crd := range slices.SortedFunc(slices.Values(c.CRDObjects()), func(a, b helm.CRD) int {
		return strings.Compare(a.Filename, b.Filename)
	}) {
		objects, err := kube.Decode(crd.File.Data)
		if err != nil {
			return nil, outcome.Refuse("the chart's "+crd.Filename+" is not a Kubernetes manifest", err.Error(),
				"choose another version of the chart")
		}
		r.crds = append(r.crds, objects...)
	}
	r.place(r.crds)
	r.capabilities = common.DefaultCapabilities.Copy()
	r.capabilities.KubeVersion = *version
	r.capabilities.APIVersions = slices.Concat(served(), r.Kinds, Kinds(r.crds))
	return r, nil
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
