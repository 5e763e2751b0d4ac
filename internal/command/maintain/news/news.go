package news

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/talos/config"
)

// version is 1.minor.patch. The zero value is none.
type version struct {
	minor, patch int
	final        bool // no pre-release
}

var spelled = regexp.MustCompile(`^v?1\.(\d{1,3})(?:\.(\d{1,3})(-.+)?)?$`)

func parse(text string) (v version) {
	if m := spelled.FindStringSubmatch(text); m != nil {
		v.minor, _ = strconv.Atoi(m[1])
		v.patch, _ = strconv.Atoi(m[2])
		v.final = m[2] != "" && m[3] == ""
	}
	return v
}

// follows says whether v is a release after w. No pre-release is ever proposed.
func (v version) follows(w version) bool {
	order := cmp.Or(v.minor-w.minor, v.patch-w.patch)
	return v.final && (order > 0 || (order == 0 && !w.final))
}

// product is Talos or Kubernetes.
type product struct {
	name, section, prefix string
	used                  version
	all                   []string
}

// newest is the last release up to a minor version.
func (p product) newest(minor int) (last version) {
	for _, text := range p.all {
		if v := parse(text); v.minor <= minor && v.follows(last) {
			last = v
		}
	}
	return last
}

func (p product) latest() version { return p.newest(1000) }

// patch is a newer release of the minor version in use.
func (p product) patch() (version, bool) {
	v := p.newest(p.used.minor)
	return v, v.follows(p.used)
}

// next is the last release of the next minor version.
func (p product) next() (version, bool) {
	v := p.newest(p.used.minor + 1)
	return v, v.minor > p.used.minor
}

// spell writes a version as the file and upgrade --to take it.
func (p product) spell(v version) string { return fmt.Sprintf("%s1.%d.%d", p.prefix, v.minor, v.patch) }

// adviser chooses the next upgrade for one estate, from the releases that exist.
type adviser struct {
	e                 *estate.Estate
	talos, kubernetes product
}

func newAdviser(e *estate.Estate, r Releases) adviser {
	return adviser{
		e:          e,
		talos:      product{"Talos", "talos", "v", parse(e.Talos.Version), r.Talos},
		kubernetes: product{"Kubernetes", "kubernetes", "", parse(e.Kubernetes.Version), r.Kubernetes},
	}
}

// Of compares the file with the releases, and with the safe versions that this build knows.
func Of(e *estate.Estate, r Releases) (news []problem.Problem) {
	a := newAdviser(e, r)
	add := func(cause problem.Cause, subject, what string, next upgradeStep) {
		news = append(news, problem.Problem{Cause: cause, Subject: subject, What: what, Advice: next.advice()})
	}
	if r.Broken {
		name := "Talos " + e.Talos.Version
		add(problem.ReleaseBroken, name, "the Image Factory marks "+name+" as broken, and builds no image of it",
			a.afterTalos())
	}
	for _, p := range []product{a.talos, a.kubernetes} {
		if v, is := p.patch(); is {
			name := p.name + " " + p.spell(v)
			add(problem.NewRelease, name, name+" is the newest patch release of the file's version", a.set(p, v))
		}
	}
	if used := a.talos.used.minor; a.talos.latest().minor > used {
		name := fmt.Sprint("Talos 1.", used)
		what := fmt.Sprintf("community support of %s ended with the release of 1.%d", name, used+1)
		add(problem.SupportEnded, name, what, a.afterTalos())
	}
	if used := a.kubernetes.used.minor; a.kubernetes.latest().minor >= used+3 {
		name := fmt.Sprint("Kubernetes 1.", used)
		what := fmt.Sprintf("%s is not among the three newest minor versions, "+
			"and its patches end about two months after the release of 1.%d", name, used+3)
		add(problem.SupportEnded, name, what, a.afterKubernetes())
	}
	return append(news, vulnerabilities(e)...)
}

// vulnerabilities reports each vulnerable add-on version that the file does not acknowledge.
func vulnerabilities(e *estate.Estate) (news []problem.Problem) {
	for _, w := range e.VulnerableVersions() {
		news = append(news, problem.Problem{
			Cause:   problem.VersionVulnerable,
			Subject: w.Path,
			What:    w.Path + " " + w.What + ": " + w.Why,
			Advice:  advice.Sayf("%s; then run `%s`", w.Hint, advice.Up()),
		})
	}
	return news
}

// upgradeStep is what to do next.
type upgradeStep struct {
	do          advice.Advice
	preparation bool // it is not the upgrade that the news is about, but has to come before that
}

func (s upgradeStep) advice() advice.Advice {
	if s.preparation && s.do.Command != nil {
		return advice.Sayf("first %s", s.do)
	}
	return s.do
}

func first(s upgradeStep) upgradeStep { return upgradeStep{do: s.do, preparation: true} }

// afterTalos is the next step away from the file's Talos: its last patch, then one minor version.
func (a adviser) afterTalos() upgradeStep {
	if v, is := a.talos.patch(); is {
		return first(a.set(a.talos, v))
	}
	v, is := a.talos.next()
	minor, _ := estate.MinorOf(a.talos.spell(v))
	switch {
	case !is:
		return upgradeStep{do: advice.Say("the Image Factory has no release to which it can be upgraded")}
	case a.kubernetes.used.minor >= parse(minor.Oldest).minor:
		return a.set(a.talos, v)
	}
	if v, is := a.kubernetes.next(); is {
		return first(a.set(a.kubernetes, v))
	}
	return upgradeStep{
		do: advice.Sayf("first upgrade Kubernetes to %s, the oldest that Talos 1.%d runs", minor.Oldest, v.minor),
	}
}

// afterKubernetes is the next minor version, if the file's Talos runs it.
func (a adviser) afterKubernetes() upgradeStep {
	if minor, _ := estate.MinorOf(a.e.Talos.Version); a.kubernetes.used.minor >= parse(minor.Latest).minor {
		return first(a.afterTalos())
	}
	if v, is := a.kubernetes.next(); is {
		return a.set(a.kubernetes, v)
	}
	return upgradeStep{do: advice.Say("upgrade it by one minor version")}
}

// set proposes a version at the line that has the old one, which can be in a base. The command writes it into the
// environment's own file instead, because other environments share the base.
func (a adviser) set(p product, v version) upgradeStep {
	place := a.e.File
	if whole, err := estate.ReadWhole(a.e.File); err == nil {
		place = cmp.Or(whole.Place(p.section, "version"), place)
	}
	edit := fmt.Sprintf("set %s.version to %s at %s", p.section, p.spell(v), place)
	if p.section == a.talos.section && !config.Upgrades(a.e.Talos.Version) {
		plan := advice.Bastide("plan", advice.Env)
		return upgradeStep{do: advice.Sayf("%s, and upgrade each node yourself, as `%s` then says", edit, plan)}
	}
	upgrade := advice.Bastide("upgrade", advice.Env, "--to", p.spell(v))

	after := &estate.Estate{Talos: a.e.Talos, Kubernetes: a.e.Kubernetes}
	if p.section == a.talos.section {
		after.Talos.Version = p.spell(v)
	} else {
		after.Kubernetes.Version = p.spell(v)
	}

	// An edit of the file is not enough then, because no maintenance window starts such an upgrade.
	isKubernetesPatch := p.section != a.talos.section && v.minor == p.used.minor
	if unknown := estate.UnknownVersion(after); unknown != "" && !isKubernetesPatch {
		return upgradeStep{do: advice.Sayf("read the release notes of %s, which has not been tested with this "+
			"bastide; then run `%s`, in another environment first", unknown, upgrade.With("--allow-unknown-version"))}
	}
	if after.Talos.BeyondLibrary() && !a.e.Talos.BeyondLibrary() {
		edit = "bastide has run this version only on simulated nodes, so try it in another environment first; then " + edit
	}
	return upgradeStep{do: advice.Sayf("%s, or upgrade now with `%s`", edit, upgrade)}
}
