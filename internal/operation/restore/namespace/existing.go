package namespace

import (
	"maps"
	"slices"
	"strings"

	"bastide/internal/kube"
	"bastide/internal/operation/backup/source"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// offer is data that a claim does not get from this restore, because it replaces nothing.
type offer struct {
	source.Candidate
	claim string
	anew  bool // the claim was created anew since, so it may be empty
}

// findOffers looks at the claims that exist, and at those that may get an empty successor of their lost volume.
func (s *Survey) findOffers() {
	for _, o := range s.Content.objects {
		if !isClaim(o) || slices.Contains(s.Content.named, volumeOf(o)) {
			continue
		}
		if found := s.offerFor(o); found.Found() {
			s.offers = append(s.offers, found)
		}
	}
}

func (s *Survey) offerFor(claim *kube.Object) (none offer) {
	d := s.Data[claim.GetName()]
	exists := slices.Contains(s.existing, claim)
	newest := s.Locator.Newest(s.subject(claim))
	inPoint := func(d source.Claim) source.Candidate {
		return source.Candidate{Backup: source.Cure{Point: d.Backup.ID, State: d.State}}
	}

	lacksData := newest.Found() && !s.Locator.Now.Claims[s.subject(claim)].Dead
	hasEarlier := d.Earlier != nil && newest.Found() && newest.Volume == "" && newest.Backup.Point < d.Backup.ID
	pointFallsShort := newest.Volume != "" || d.Earlier != nil // it is older, or of the empty successor
	switch {
	case exists && lacksData && pointFallsShort, !s.FromPoint && ((exists && newest.Found()) || hasEarlier):
		return offer{newest, claim.GetName(), lacksData}
	case exists && d.State.Usable():
		return offer{inPoint(d), claim.GetName(), lacksData}
	case d.Earlier != nil && !s.FromPoint && newest.Volume == "" && (exists || d.State == source.Absent):
		return offer{inPoint(*d.Earlier), claim.GetName(), !exists}
	}
	return none
}

// refuseGuess lets the user choose between two volumes of a claim, because a restore of either ends the alert, and so
// lets the other's points go.
func (s *Survey) refuseGuess() error {
	for _, c := range s.claims {
		d := s.Data[c.GetName()]
		claim := s.subject(c.Object)

		var earlier advice.Command
		switch volume := s.Locator.Newest(claim).Volume; {
		case c.from == nil || s.Named || s.progress.Run != "":
			continue
		case volume != "" && (d.Earlier != nil || s.Locator.Ambiguous(claim)):
			earlier = s.commandForKeptVolumes()
		case d.Earlier != nil:
			earlier = d.Earlier.Command()
		default:
			continue
		}

		return outcome.Refuse(nothingChanged,
			"the claim "+claim.Name+" was recreated, so "+d.Origin()+" may have an empty volume of it",
			advice.Sayf("for its earlier volume, run `%s`; for the new one, add --snapshot latest", earlier))
	}
	return nil
}

// commandForKeptVolumes names the volumes of all claims, so that it is not refused because of the next one.
func (s *Survey) commandForKeptVolumes() advice.Command {
	command := advice.Bastide("restore", advice.Env, "--namespace", s.name())
	for _, c := range s.claims {
		if volume := s.Locator.Newest(s.subject(c.Object)).Volume; volume != "" {
			command = command.With("--claim", c.GetName(), "--volume", volume)
		}
	}
	return command
}

func volumeOf(claim *kube.Object) string { return text(claim, "spec", "volumeName") }

// describeOffers gives one command for the claims of each point, and one for those with retained volumes.
func (s *Survey) describeOffers(anew bool) (lines []string) {
	byPoint := map[string][]offer{}
	for _, o := range s.offers {
		switch {
		case o.anew != anew:
		case o.Volume != "":
			byPoint[""] = append(byPoint[""], o)
		default:
			byPoint[o.Backup.Point] = append(byPoint[o.Backup.Point], o)
		}
	}

	what := "these claims keep their current volumes: "
	if anew {
		what = "these claims were recreated without their data: "
	}
	for _, point := range slices.Sorted(maps.Keys(byPoint)) {
		lines = append(lines, what+s.describeCommand(byPoint[point]))
	}
	return lines
}

// describeCommand names some claims with the same source, and the command that restores them.
func (s *Survey) describeCommand(offers []offer) string {
	var names []string
	flags := []string{"--namespace", s.name()}
	for _, o := range offers {
		names = append(names, o.claim)
		flags = append(flags, "--claim", o.claim)
		if o.Volume != "" {
			flags = append(flags, "--volume", o.Volume)
		}
	}

	command := advice.Bastide("restore", advice.Env).With(flags...)
	data := "their retained volumes"
	if first := offers[0]; first.Volume == "" {
		command = first.Backup.Command(flags)
		data = "that of " + first.Origin()
	}
	return advice.Sayf("%s; `%s` gives them %s, and you need not stop a workload or Argo CD",
		strings.Join(names, ", "), command, data).Text
}
