package estate

import (
	"reflect"
	"strings"
)

// ChartAddons is the table of the built-in add-ons that are one Helm chart, in the order in which up applies them.
// The package comment says how to add one. Cilium and Argo CD have no row, because they need much code of their own.
var ChartAddons = []ChartAddon{
	{
		Name:       MetricsServerName,
		Key:        "metricsServer",
		Repository: "https://kubernetes-sigs.github.io/metrics-server",
		Namespace:  "kube-system",
		settings:   metricsServerSettings,
	},
	{
		Name:       CertManagerName,
		Key:        "certManager",
		Repository: "oci://quay.io/jetstack/charts/cert-manager",
		Namespace:  "cert-manager",
		settings:   CertManagerSettings,
		needs:      certManagerNeeds,
	},
}

// ChartAddon is a row of ChartAddons.
type ChartAddon struct {
	Name       string // of the add-on in plans, and of its chart in the repository
	Key        string // of its section below addons in the file, which is the yaml key of its field in Addons
	Repository string // the address of a repository with https://, or of the chart itself with oci://
	Namespace  string // where the chart is installed; no tenant may have this namespace

	// settings returns the values that bastide gives to the chart, each with its reason. It is optional.
	settings func(*Estate) []Setting
	// needs returns the name of an earlier add-on that has to be ready first, or "". It is optional.
	needs func(*Estate) string
}

// ChartSection has the fields that the section of each ChartAddon has, in the same order. Each add-on still has a type
// of its own in types_addons.go, because its default version and its descriptions are in that type's tags and comments.
type ChartSection struct {
	Enabled     *bool
	Version     string
	Values      map[string]any
	ValuesFiles []string
}

// On says whether the estate has the add-on.
func (s ChartSection) On() bool { return is(s.Enabled) }

// Section points to the add-on's section in an estate.
func (c ChartAddon) Section(e *Estate) *ChartSection {
	section := reflect.ValueOf(&e.Addons).Elem().FieldByIndex(c.field().Index)
	return section.Addr().Convert(reflect.TypeFor[*ChartSection]()).Interface().(*ChartSection)
}

// Settings returns the values that bastide gives to the add-on's chart. The user's values win over them.
func (c ChartAddon) Settings(e *Estate) []Setting {
	if c.settings == nil {
		return nil
	}
	return c.settings(e)
}

// Chart returns the add-on's chart, with bastide's values and the user's.
func (c ChartAddon) Chart(e *Estate) Chart {
	return Chart{
		Name:       c.Name,
		Repository: c.Repository,
		Version:    c.Section(e).Version,
		Namespace:  c.Namespace,
		Values:     Values(c.Settings(e), e.OwnValues(c.Name)),
	}
}

// path is how messages name the add-on's section.
func (c ChartAddon) path() string { return "addons." + c.Key }

// field returns the field of Addons that has the row's key. A row without a fitting field is a bug, which stops every
// test of this package.
func (c ChartAddon) field() reflect.StructField {
	for f := range reflect.TypeFor[Addons]().Fields() {
		if f.Tag.Get("yaml") == c.Key && f.Type.ConvertibleTo(reflect.TypeFor[ChartSection]()) {
			return f
		}
	}
	panic("estate: Addons needs a field with the yaml key " + c.Key + ", whose type has the fields of ChartSection")
}

// chartAddonProfiles returns the profiles of the rows that are switched on.
func (e *Estate) chartAddonProfiles() []Profile {
	var profiles []Profile
	for _, c := range ChartAddons {
		if !c.Section(e).On() {
			continue
		}
		profile := Profile{Name: c.Name}
		if c.needs != nil {
			profile.Needs = c.needs(e)
		}
		profiles = append(profiles, profile)
	}
	return profiles
}

// withChartAddonForms adds the forms of each row's version and values. A version is kept with a leading v if the
// default version has one, because the chart's repository knows only its publisher's spelling.
func withChartAddonForms(forms map[string]form) map[string]form {
	for _, c := range ChartAddons {
		section := c.field().Type
		prefix := ""
		for _, f := range fieldsOf(section) {
			if f.key == "version" && strings.HasPrefix(f.fallback, "v") {
				prefix = "v"
			}
		}
		forms[section.Name()+".Version"] = version(chartVersion, prefix)
		forms[section.Name()+".Values"] = chartValues
	}
	return forms
}

// chartAddonNamespaces returns the namespaces of the rows, except those that SystemPrefix already keeps from tenants.
func chartAddonNamespaces() []string {
	var namespaces []string
	for _, c := range ChartAddons {
		if !strings.HasPrefix(c.Namespace, SystemPrefix) {
			namespaces = append(namespaces, c.Namespace)
		}
	}
	return namespaces
}
