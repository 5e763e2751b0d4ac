package chart

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	helm "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/engine"
	release "helm.sh/helm/v4/pkg/release/v1"
	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"

	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// renderer renders one release, several times if its random values have to be traced.
type renderer struct {
	Release
	chart        *helm.Chart
	capabilities *common.Capabilities
	crds         []*kube.Object
	upgrades     bool                      // an upgrade has other hooks than an installation
	decoded      map[string][]*kube.Object // by their text; passes share them
	passes       int
}

// pass is one rendering.
type pass struct {
	documents []document
	leftOut   []string
	recorded  []recordedCall
	installed int // how many of the draws the installation has
}

type document struct {
	template string
	upgrade  bool // of the rendering for an upgrade
	*kube.Object
}

// values returns the values that templates see. They are validated against the chart's schema unless trusted is
// true.
func (r *renderer) values(upgrade, trusted bool) (common.Values, error) {
	options := common.ReleaseOptions{Name: r.Name, Namespace: r.Namespace, Revision: 1, IsInstall: !upgrade,
		IsUpgrade: upgrade}
	if upgrade {
		options.Revision = 2
	}
	values, err := util.ToRenderValuesWithSchemaValidation(r.chart, r.Values, options, r.capabilities, trusted)
	if err != nil {
		return nil,
			outcome.Refuse("the chart "+r.chart.Name()+" refuses its values", hide(strings.TrimSpace(err.Error()), r.Values),
				"correct values and valuesFiles of the add-on "+r.Name)
	}
	return values, nil
}

// run renders the chart with the random values of d.
func (r *renderer) run(d *randomFuncs) (*pass, error) {
	r.passes++
	p := &pass{}
	if err := r.add(p, d, false); err != nil || !r.upgrades {
		return p, err
	}
	return p, r.add(p, d, true)
}

// add renders all templates, and adds their objects to p. Templates can change values, so each call builds them again.
func (r *renderer) add(p *pass, d *randomFuncs, upgrade bool) error {
	values, err := r.values(upgrade, true)
	if err != nil {
		return err
	}
	functions := d.functions()
	searched := false
	functions["lookup"] = func(apiVersion, kind, namespace, name string) (map[string]any, error) {
		searched = true
		return p.lookup(apiVersion, kind, namespace, name)
	}
	files, err := engine.Engine{CustomTemplateFuncs: functions}.RenderWithContext(context.Background(), r.chart, values)
	if err != nil {
		do := "correct values and valuesFiles of the add-on " + r.Name
		if searched {
			do += "; the chart called lookup, which finds nothing because bastide renders without the cluster, " +
				"so it may need a value in place of what it looks for"
		}
		return outcome.Refuse("the chart "+r.chart.Name()+" cannot be rendered", hide(err.Error(), r.Values), do)
	}
	p.recorded = d.calls
	if !upgrade {
		p.installed = len(p.recorded)
	}
	var broken, reasons []string
	for _, template := range slices.Sorted(maps.Keys(files)) {
		if strings.HasSuffix(template, "NOTES.txt") {
			continue
		}
		objects, err := r.decode(files[template])
		if err != nil {
			broken = append(broken, template)
			reasons = append(reasons, err.Error())
		}
		for _, o := range objects {
			if h, is := hookOf(o); !is || len(h.Events) > 0 {
				p.documents = append(p.documents, document{template, upgrade, o})
			} else if !upgrade {
				p.leftOut = append(p.leftOut, fmt.Sprintf("%s %s is left out: Helm applies it only at %s", o.GetKind(), o.GetName(),
					o.GetAnnotations()[release.HookAnnotation]))
			}
		}
	}
	if len(broken) == 0 {
		return nil
	}
	what := "the template " + broken[0] + " does not give a Kubernetes manifest"
	if len(broken) > 1 {
		what += ", and neither does " + strings.Join(broken[1:], " or ")
	}
	return outcome.Refuse(what, reasons[0], "correct the values of the chart "+chartOf(broken[0]))
}

func (r *renderer) decode(text string) ([]*kube.Object, error) {
	if objects, has := r.decoded[text]; has {
		return objects, nil
	}
	documents := releaseutil.SplitManifests(text)
	var out []*kube.Object
	for i := range len(documents) {
		// Helm ends each document with a new line, which a block of text at its end keeps.
		objects, err := kube.Decode([]byte(documents[fmt.Sprintf("manifest-%d", i)] + "\n"))
		if err != nil {
			return nil, err
		}
		out = append(out, objects...)
	}
	r.place(out)
	r.decoded[text] = out
	return out, nil
}

// place gives objects without a namespace that of the release.
func (r *renderer) place(objects []*kube.Object) {
	for _, o := range objects {
		if o.GetNamespace() == "" && !slices.Contains(clusterWide, o.GetKind()) {
			o.SetNamespace(r.Namespace)
		}
	}
}

// lookup replaces Helm's lookup. It finds nothing for an installation. For an upgrade it finds the Secrets that the
// rendering for an installation gave, because many charts refuse an upgrade without them.
func (p *pass) lookup(_, kind, namespace, name string) (map[string]any, error) {
	for _, d := range p.documents {
		if kind == "Secret" && nameOf(d.Object) == (Name{"v1", kind, namespace, name}) {
			return stored(d.Object), nil
		}
	}
	return map[string]any{}, nil
}

// A chart whose templates have both of these may render other hooks for an upgrade than for an installation.
var (
	asksForUpgrade = regexp.MustCompile(`IsUpgrade|IsInstall`)
	upgradeHook    = regexp.MustCompile(`(pre|post)-upgrade`)
)

// mentions says whether a template of a chart or its dependencies has some words.
func mentions(c *helm.Chart, words *regexp.Regexp) bool {
	return slices.ContainsFunc(c.Templates, func(f *common.File) bool { return words.Match(f.Data) }) ||
		slices.ContainsFunc(c.Dependencies(), func(d *helm.Chart) bool { return mentions(d, words) })
}

// hooks returns the hooks of the rendering for an installation or an upgrade.
func (p *pass) hooks(upgrade bool) []Hook {
	var out []Hook
	for _, d := range p.documents {
		if h, is := hookOf(d.Object); is && d.upgrade == upgrade {
			out = append(out, h)
		}
	}
	return out
}

func atUpgrade(e Event) bool { return e == PreUpgrade || e == PostUpgrade }

// upgradeDiffers says whether the renderings for an installation and for an upgrade differ in their pre-upgrade or
// post-upgrade hooks.
func (p *pass) upgradeDiffers() bool {
	of := func(upgrade bool) []Hook {
		return slices.Concat(At(p.hooks(upgrade), PreUpgrade), At(p.hooks(upgrade), PostUpgrade))
	}
	return !reflect.DeepEqual(of(false), of(true))
}

// result assembles the rendered chart. It takes the objects from the rendering for an installation, so that they
// never depend on what the cluster has. The rendering for an upgrade contributes only hooks.
func (r *renderer) result(p *pass) *Rendered {
	out := &Rendered{LeftOut: p.leftOut, Hooks: p.hooks(false)}
	for _, d := range p.documents {
		if _, is := hookOf(d.Object); !is && !d.upgrade {
			out.Objects = append(out.Objects, d.Object)
		}
	}
	slices.SortStableFunc(out.Objects, func(a, b *kube.Object) int { return rank(a) - rank(b) })
	out.Objects = slices.Concat(r.crds, out.Objects)
	if r.upgrades {
		out.Hooks = withUpgrade(out.Hooks, p.hooks(true))
	}
	sortHooks(out.Hooks)
	return out
}

// withUpgrade merges the hooks of the renderings for an installation and for an upgrade. A hook that both have
// keeps all its events. Any other hook from the first loses its upgrade events, and one from the second keeps only
// those.
func withUpgrade(install, upgrade []Hook) []Hook {
	for i, h := range install {
		if twin := slices.IndexFunc(upgrade, func(u Hook) bool { return reflect.DeepEqual(u.Object, h.Object) }); twin >= 0 {
			upgrade = slices.Delete(upgrade, twin, twin+1)
		} else {
			install[i].Events = slices.DeleteFunc(h.Events, atUpgrade)
		}
	}
	for _, h := range upgrade {
		if h.Events = slices.DeleteFunc(h.Events, func(e Event) bool { return !atUpgrade(e) }); len(h.Events) > 0 {
			h.Upgrade = true
			install = append(install, h)
		}
	}
	return install
}
