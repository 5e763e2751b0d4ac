package news

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/shell"
	"bastide/internal/talos/config"
	"bastide/internal/ui"
)

// The causes are in the JSON and in alerts, so they never change.
const (
	causeRelease = "new-release"
	causeEnded   = "support-ended"
	causeBroken  = "release-broken"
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
	return v.final && (order > 0 || order == 0 && !w.final)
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

// teller has what the news are about.
type teller struct {
	e                 *estate.Estate
	quotedEnv         string
	talos, kubernetes product
}

// Of compares the file with the releases. env is quoted for a command.
func Of(e *estate.Estate, env string, r Releases) (news []ui.Problem) {
	t := teller{e, env, product{"Talos", "talos", "v", parse(e.Talos.Version), r.Talos}, product{"Kubernetes", "kubernetes", "", parse(e.Kubernetes.Version), r.Kubernetes}}
	add := func(p ui.Problem, cause, subject, text string) {
		p.Cause = cause
		p.Subject = subject
		p.Text = text
		news = append(news, p)
	}
	if r.Broken {
		add(t.afterTalos(), causeBroken, "Talos "+e.Talos.Version, "the Image Factory marks Talos "+e.Talos.Version+" as broken, and builds no image of it")
	}
	for _, p := range []product{t.talos, t.kubernetes} {
		if v, is := p.patch(); is {
			add(t.set(p, v), causeRelease, p.name+" "+p.spell(v), p.name+" "+p.spell(v)+" is the newest patch release of the file's version")
		}
	}
	if used := t.talos.used.minor; t.talos.latest().minor > used {
		name := fmt.Sprint("Talos 1.", used)
		add(t.afterTalos(), causeEnded, name, fmt.Sprintf("community support of %s ended with the release of 1.%d", name, used+1))
	}
	if used := t.kubernetes.used.minor; t.kubernetes.latest().minor >= used+3 {
		name := fmt.Sprint("Kubernetes 1.", used)
		add(t.afterKubernetes(), causeEnded, name, fmt.Sprintf("%s is not among the three newest minor versions, and its patches end about two months after the release of 1.%d", name, used+3))
	}
	return news
}

// afterTalos is the next step away from the file's Talos: its last patch, then one minor version.
func (t teller) afterTalos() ui.Problem {
	if v, is := t.talos.patch(); is {
		return first(t.set(t.talos, v))
	}
	v, is := t.talos.next()
	minor, known := estate.MinorOf(t.talos.spell(v))
	switch {
	case !is:
		return ui.Problem{Advice: "the Image Factory has no release to which it can be upgraded"}
	case !known:
		return ui.Problem{Advice: fmt.Sprintf("install a newer bastide, because this one does not know Talos 1.%d", v.minor)}
	case t.kubernetes.used.minor >= parse(minor.Oldest).minor:
		return t.set(t.talos, v)
	}
	if v, is := t.kubernetes.next(); is {
		return first(t.set(t.kubernetes, v))
	}
	return ui.Problem{Advice: fmt.Sprintf("first upgrade Kubernetes to %s, the oldest that Talos 1.%d runs", minor.Oldest, v.minor)}
}

// afterKubernetes is the next minor version, if the file's Talos runs it.
func (t teller) afterKubernetes() ui.Problem {
	if minor, _ := estate.MinorOf(t.e.Talos.Version); t.kubernetes.used.minor >= parse(minor.Latest).minor {
		return first(t.afterTalos())
	}
	if v, is := t.kubernetes.next(); is {
		return t.set(t.kubernetes, v)
	}
	return ui.Problem{Advice: "upgrade it by one minor version"}
}

func first(p ui.Problem) ui.Problem {
	if p.Command != "" && !strings.HasPrefix(p.Advice, "first ") {
		p.Advice = "first " + p.Advice
	}
	return p
}

// set proposes a version at the line that has the old one, which can be in a base. The command writes it into the
// environment's own file instead, because other environments share the base.
func (t teller) set(p product, v version) ui.Problem {
	place := t.e.File
	if whole, err := estate.ReadWhole(t.e.File); err == nil {
		place = cmp.Or(whole.Place(p.section, "version"), place)
	}
	line := fmt.Sprintf("set %s.version to %s at %s, ", p.section, p.spell(v), place)
	if p.section == t.talos.section && !config.Upgrades(t.e.Talos.Version) {
		command := "bastide plan " + t.quotedEnv
		return ui.Problem{Command: command, Advice: line + "and upgrade each node yourself, as `" + command + "` then says"}
	}
	command := "bastide upgrade " + t.quotedEnv + " --to " + shell.Word(p.spell(v))
	return ui.Problem{Command: command, Advice: line + "or upgrade now with `" + command + "`"}
}
