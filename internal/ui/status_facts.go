package ui

import (
	"slices"
	"strings"
)

// Fact is a line of a status that is neither a problem nor a task.
type Fact struct {
	Text      string `json:"text"`
	Unchecked bool   `json:"unchecked,omitempty"` // it names something that was not checked
}

// StatusPage is the status that the page of --report gets. Its facts are the lines of the terminal.
type StatusPage struct {
	Status
	Facts []Fact `json:"facts,omitempty"`
}

// facts lists what the terminal and the report say below the problems. If Kubernetes does not answer, the problems say
// why, and little else is known.
func facts(s Status) []Fact {
	if s.Kubernetes == nil || !s.Kubernetes.Reachable {
		return slices.Concat(s.Restorable.facts(), uncomparedFacts(s))
	}
	return slices.Concat(clusterFacts(s), upkeepFacts(s), uncomparedFacts(s))
}

// clusterFacts sums up what --verbose shows as rows.
func clusterFacts(s Status) []Fact {
	k := s.Kubernetes
	all := []Fact{{Text: join(k.Count(), "Kubernetes "+k.Version, k.Note)}}
	for _, n := range s.Nodes {
		if strings.HasPrefix(n.Power, "stopped") && n.Kube == "Ready" {
			all = append(all, Fact{Text: "Kubernetes has not noticed yet that " + n.Name + " is off"})
		}
	}

	// If the first snapshot is late, a problem or a task says so.
	if b := s.Backup; b != nil && (b.Newest != nil || !b.Late) {
		all = append(all, Fact{Text: "etcd snapshots: " + b.Text})
	}
	return all
}

// upkeepFacts describes the restore points, the hosts and the maintenance pod.
func upkeepFacts(s Status) []Fact {
	all := slices.Concat(s.Restorable.facts(), hostFacts(s.Hosts))
	if s.Maintain != nil {
		all = append(all, Fact{Text: "maintenance pod: " + s.Maintain.Text})
	}
	if s.PointCheck != nil {
		age := AgeInSentence(s.PointCheck.Passed)
		all = append(all, Fact{Text: "a restore point last passed its check " + age + " ago"})
	}
	if s.CopyCheck != nil {
		age := AgeInSentence(s.CopyCheck.Passed)
		all = append(all, Fact{Text: "an off-site copy last passed its check " + age + " ago"})
	}
	return all
}

func (r *Restorable) facts() []Fact {
	if r == nil {
		return nil
	}

	var all []Fact
	unchecked := r.Point.State == SavedUnchecked || r.Copy.State == SavedUnchecked
	for line := range strings.Lines(r.Line()) {
		all = append(all, Fact{Text: strings.TrimSuffix(line, "\n"), Unchecked: unchecked})
	}
	return all
}

func uncomparedFacts(s Status) []Fact {
	if len(s.NotCompared) == 0 {
		return nil
	}
	return []Fact{{Text: "note: " + NotComparedNote(s.NotCompared), Unchecked: true}}
}

// factLines formats facts for the terminal.
func (t *text) factLines(all []Fact) string {
	var b strings.Builder
	for _, f := range all {
		b.WriteString(t.wrap(f.Text, 2) + "\n")
	}
	return b.String()
}
