package estate

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"time"
)

// A form says which other spellings of its value a field accepts. The decoder converts them to one spelling, so
// later code sees no difference. A text that it cannot convert stays as written, so that the refusal can quote it.
type form struct {
	spell func(string) string // of the value, or of each item
	// written turns the schema's pattern for the kept spelling into a pattern for all spellings.
	written func(pattern string) string
	// expand returns the items that one item of a list stands for, or nil if it stands for itself.
	expand func(item string) []string

	counts string // the backups that a number counts, for a user who writes a time
	truths truths // which booleans of YAML count as text
	flags  bool   // the keys are names of flags
	helm   bool   // the values are a chart's, so null is one too
	// blank says why a key without a value is refused, and what to write. Without it, such a list
	// or section counts as left out.
	blank, fill string
	// empty says what to write instead of an empty text, if that is refused.
	empty string
}

// truths says which of YAML's booleans a text field accepts as plain text.
type truths int

const (
	noTruth    truths = iota // true is more likely a mistake than a name
	plainTruth               // true and false
	anyTruth                 // also yes, no, on and off
)

var (
	lower       = form{spell: strings.ToLower, written: caseless}
	domain      = form{spell: spellDomain}
	flagValues  = form{truths: plainTruth, flags: true}
	labelValues = form{truths: anyTruth}
	chartValues = form{helm: true}
	duration    = form{spell: SpellDuration, written: func(string) string { return writtenDuration }}
	period      = form{spell: spellPeriod, written: func(string) string { return writtenPeriod }}
	secondDisk  = form{blank: "it could mean a second volume of the default size, or none",
		fill: "write ephemeral: {} for the volume, or remove the line"}
	noPorts = form{
		blank: "it could mean all ports, or none", fill: "name ports, remove the line for all, or remove the rule for none",
	}
)

// forms has the form of each field, by its Go type and name. A field with a list of choices in constraints needs no
// row, and neither do the fields of ChartAddons.
var forms = withChartAddonForms(map[string]form{
	"Estate.APIVersion":  lower,
	"Estate.Kind":        {spell: choice([]string{Kind}), written: caseless},
	"Scaleway.Project":   fitting(canonicalUUID, strings.ToLower),
	"Scaleway.Region":    lower,
	"Scaleway.LostZones": lower,
	"Scaleway.Zones":     lower,
	"Replica.Region":     fitting(replicaRegion, strings.ToLower),
	"Network.VPC":        fitting(canonicalUUID, strings.ToLower),
	"Talos.Snapshot":     fitting(canonicalUUID, strings.ToLower),
	"Talos.Extensions":   fitting(extensionName, strings.ToLower),
	"Chart.Digest":       fitting(ChartDigest, strings.ToLower),
	"API.Names":          domain,
	"DNS.Zone":           domain,
	"DNS.API":            domain,
	"DNS.Edge":           domain,
	"EdgeHost.Name":      domain,

	"Person.AgeKey": {spell: strings.TrimSpace},

	"ControlPlane.Zones": lower,
	"Pool.Zones":         lower,
	"Pool.Extensions":    fitting(extensionName, strings.ToLower),
	"ControlPlane.Type":  fitting(instanceType, strings.ToUpper),
	"Pool.Type":          fitting(instanceType, strings.ToUpper),
	"Gateway.Type":       fitting(gatewayType, strings.ToUpper),
	"API.LoadBalancer":   fitting(loadBalancerType, strings.ToUpper),
	"Postgres.Type":      fitting(databaseType, strings.ToUpper),
	"Postgres.Engine": fitting(postgresEngine, func(text string) string {
		return strings.Replace(strings.ToLower(text), "postgresql", "PostgreSQL", 1)
	}),

	// Each version is kept as its publisher writes it, with or without a v. For the user's charts only the
	// repository knows which, so their versions keep what the user wrote.
	"Talos.Version":      version(talosVersion, "v"),
	"Kubernetes.Version": version(kubernetesVersion, ""),
	"Cilium.Version":     version(chartVersion, ""),
	"GatewayAPI.Version": version(chartVersion, "v"),
	"Traefik.Version":    version(traefikVersion, "v"),
	"GitOps.Version":     version(chartVersion, ""),
	"Chart.Version":      {spell: spellChartVersion, written: anyV},

	"Copies.Every":        period,
	"Copies.Check":        period,
	"Copies.Keep":         {counts: "copies"},
	"Points.Every":        period,
	"Points.Check":        period,
	"Points.Keep":         {counts: "points"},
	"EtcdBackup.Every":    period,
	"KeepSnapshots.Last":  {counts: "snapshots"},
	"HealthCheck.Timeout": duration,
	"Bucket.Versioning": {spell: spellSwitch, written: func(p string) string {
		return caseless(p) + "|" + writtenTruth
	}, truths: anyTruth},

	"Storage.KeepDeleted":  safeDuration,
	"Tenants.DrainTimeout": safeDuration,
	"Allow.Ports":          noPorts,

	"Pod.Every":           period,
	"Repair.RebootAfter":  duration,
	"Repair.ReleaseAfter": durationOrNever,
	"Repair.ReplaceAfter": durationOrNever,
	"Window.Start":        windowStart,
	"Window.Hours":        windowHours,
	"Window.TimeZone":     {spell: spellTimeZone, written: caseless},
	"Window.Days":         windowDays,
	"EdgeHost.CIDRs": {blank: "it could mean everybody, or nobody",
		fill: "list the addresses, or remove the line to let everybody in"},
	"Maintenance.Repair": {blank: "it could mean reboots after the default time, or none",
		fill: "write repair: {} for reboots, or remove the line"},

	"APIServer.ExtraArgs": flagValues,
	"Etcd.ExtraArgs":      flagValues,
	"Kubelet.ExtraArgs":   flagValues,
	"ControlPlane.Labels": labelValues,
	"Pool.Labels":         labelValues,
	"Taint.Value":         labelValues,
	"Bucket.Tags":         labelValues,
	"Postgres.Settings":   labelValues,

	"Cilium.Values": chartValues,
	"Chart.Values":  chartValues,
	"GitOps.Values": chartValues,

	"Estate.Pools": {blank: "it could be a mistake, and up would delete every worker",
		fill: "write pools: [] if you want none"},
	"Estate.Backup": {blank: "it could mean snapshots with the defaults, or none",
		fill: "remove the line for backups, or write backup: {enabled: false}"},
	"ControlPlane.Ephemeral": secondDisk,
	"Pool.Ephemeral":         secondDisk,
	"DatabaseUser.Privileges": {spell: choice(permissions), written: caseless,
		blank: "it could mean no rights, and a user without this key has all",
		fill:  "name each database with its rights, or remove the line for all"},
})

// formOf is the form of a field, such as Pool.Type.
func formOf(name string) form {
	if f, has := forms[name]; has {
		return f
	}
	rule := constraints[name]
	if items, is := rule["items"].(map[string]any); is {
		rule = items
	}
	if known, is := rule["enum"].([]string); is {
		return form{spell: choice(known), written: caseless}
	}
	return form{}
}

// choice returns a function that gives a word its spelling from known, whatever its letter case.
func choice(known []string) func(string) string {
	return func(text string) string {
		for _, word := range known {
			if strings.EqualFold(word, text) {
				return word
			}
		}
		return text
	}
}

// fitting returns a form that applies change, such as lower case, to a text, but only if the result matches the
// pattern.
func fitting(pattern *regexp.Regexp, change func(string) string) form {
	return form{written: caseless, spell: func(text string) string {
		if changed := change(text); pattern.MatchString(changed) {
			return changed
		}
		return text
	}}
}

// version returns a form that accepts a version with or without a v, and keeps it with the prefix v, which may be
// empty.
func version(pattern *regexp.Regexp, v string) form {
	f := fitting(pattern, func(text string) string {
		if strings.IndexAny(text, "vV") == 0 {
			text = text[1:]
		}
		if strings.IndexAny(text, "0123456789") != 0 {
			return ""
		}
		return v + text
	})
	f.written = anyV
	return f
}

func spellChartVersion(text string) string {
	if rest, is := strings.CutPrefix(text, "V"); is && chartVersion.MatchString("v"+rest) {
		return "v" + rest
	}
	return text
}

// firstKubernetes tells the two kinds of versions apart: Talos has not reached this minor version, and Kubernetes
// left it long ago.
const firstKubernetes = 25

// versionSection says whether a version is one of Talos or of Kubernetes, and spells it for that field. The
// numbers decide. The v decides only for a text that is no version.
func versionSection(text string) (section, spelled string) {
	plain := formOf("Kubernetes.Version").spell(text)
	talos := strings.HasPrefix(text, "v")
	if kubernetesVersion.MatchString(plain) {
		talos = minorOf(plain) < firstKubernetes
	}
	if talos {
		return "talos", formOf("Talos.Version").spell(text)
	}
	return "kubernetes", plain
}

func spellDomain(text string) string {
	if name := canonicalName(text); name != "" && !strings.HasSuffix(name, ".") {
		return name
	}
	return text
}

// spellSwitch spells the versioning of a bucket. It also accepts YAML's booleans for enabled and disabled.
func spellSwitch(text string) string {
	switch on, is := truthOf(text); {
	case !is:
		return choice(versionings)(text)
	case on:
		return "enabled"
	}
	return "disabled"
}

// truthOf reads the booleans of all versions of YAML.
func truthOf(text string) (on, is bool) {
	switch strings.ToLower(text) {
	case "true", "yes", "on", "y":
		return true, true
	case "false", "no", "off", "n":
		return false, true
	}
	return false, false
}

const durationPart = `([0-9]{1,9}(?:\.[0-9]{1,2})?) *` +
	`(seconds?|secs?|s|minutes?|mins?|m|hours?|hrs?|h|days?|d|weeks?|w) *`

var (
	durationParts = regexp.MustCompile(durationPart)
	wholeDuration = regexp.MustCompile(`^(` + durationPart + `)+$`)
	timeUnits     = map[byte]time.Duration{'s': time.Second, 'm': time.Minute, 'h': time.Hour, 'd': 24 * time.Hour,
		'w': 7 * 24 * time.Hour}
	periodWords = map[string]string{"hourly": "1h", "daily": "24h", "weekly": "168h", "monthly": "720h", "1 month": "720h"}
)

// spellPeriod spells the time between two backups, which may also be a word such as daily.
func spellPeriod(text string) string {
	return cmp.Or(periodWords[strings.ToLower(text)], SpellDuration(text))
}

// SpellDuration writes a time such as 1d, 90 min or 6h0m0s in the largest of the units h, m and s that
// leaves no remainder. Any other text stays as it is.
func SpellDuration(text string) string {
	const longest = 100 * 365 * 24 * time.Hour
	small := strings.ToLower(text)
	if !wholeDuration.MatchString(small) {
		return text
	}
	var sum time.Duration
	for _, part := range durationParts.FindAllStringSubmatch(small, -1) {
		step := timeUnits[part[2][0]] / 100
		n := time.Duration(hundredths(part[1]))
		if n > (longest-sum)/step {
			return text
		}
		sum += n * step
	}
	for _, unit := range []byte("hms") {
		if sum > 0 && sum%timeUnits[unit] == 0 {
			return fmt.Sprintf("%d%c", sum/timeUnits[unit], unit)
		}
	}
	return text
}

// hundredths reads digits with at most two decimals.
func hundredths(number string) (n int64) {
	whole, decimals, _ := strings.Cut(number, ".")
	for _, digit := range whole + (decimals + "00")[:2] {
		n = 10*n + int64(digit-'0')
	}
	return n
}

// Spell gives the spelling that the estate keeps for a value of a field, such as Pool.Type.
func Spell(field, text string) string {
	if f := formOf(field); f.spell != nil {
		return f.spell(strings.TrimSpace(text))
	}
	return text
}

// parseRange reads a range. If one is true, an address counts as a range of one.
func parseRange(text string, one bool) (netip.Prefix, error) {
	if addr, err := netip.ParseAddr(text); err == nil && one {
		return netip.PrefixFrom(addr, addr.BitLen()), nil
	}
	return netip.ParsePrefix(text)
}
