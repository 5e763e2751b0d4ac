package namespace

import (
	"maps"
	"slices"
	"strings"

	"bastide/internal/addons/object"
	"bastide/internal/backup/source"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// offer is data that a claim could get with another command. This restore does not use it, because it replaces nothing.
type offer struct {
	source.Candidate
	claim     string
	recreated bool // the claim was recreated since, so it might be empty
}

// findOffers collects the offers for claims that exist, and for those that might get the empty successor of their lost
// volume.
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

// offerFor returns the offer for a claim, or the zero value if there is none.
func (s *Survey) offerFor(claim *kube.Object) offer {
	data := s.Data[claim.GetName()]
	exists := slices.Contains(s.existing, claim)
	newest := s.Locator.Newest(s.subject(claim))
	inPoint := func(data source.Claim) source.Candidate {
		return source.Candidate{Backup: source.Cure{Point: data.Backup.ID, State: data.State}}
	}

	lacksData := newest.Found() && !s.Locator.Now.Claims[s.subject(claim)].Dead
	pointFallsShort := newest.Volume != "" || data.Earlier != nil // it is older, or of the empty successor
	needsNewest := exists && lacksData && pointFallsShort

	newestInEarlierPoint := newest.Found() && newest.Volume == "" && newest.Backup.Point < data.Backup.ID
	hasEarlier := data.Earlier != nil && newestInEarlierPoint
	canUseNewest := (exists && newest.Found()) || hasEarlier

	canUseEarlier := data.Earlier != nil && !s.FromPoint && newest.Volume == ""
	getsNoData := exists || data.State == source.Absent

	switch {
	case needsNewest, canUseNewest && !s.FromPoint:
		return offer{Candidate: newest, claim: claim.GetName(), recreated: lacksData}
	case exists && data.State.Usable():
		return offer{Candidate: inPoint(data), claim: claim.GetName(), recreated: lacksData}
	case canUseEarlier && getsNoData:
		return offer{Candidate: inPoint(*data.Earlier), claim: claim.GetName(), recreated: !exists}
	}
	return offer{}
}

// refuseGuess makes the user choose between two volumes of a claim. Restoring either one resolves the alert, after
// which the restore points of the other can be pruned.
func (s *Survey) refuseGuess() error {
	for _, c := range s.claims {
		data := s.Data[c.GetName()]
		claim := s.subject(c.Object)

		var earlier advice.Command
		switch volume := s.Locator.Newest(claim).Volume; {
		case c.from == nil || s.Named || s.progress.Run != "":
			continue
		case volume != "" && (data.Earlier != nil || s.Locator.Ambiguous(claim)):
			earlier = s.commandForKeptVolumes()
		case data.Earlier != nil:
			earlier = data.Earlier.Command()
		default:
			continue
		}

		return outcome.Refuse(nothingChanged,
			"the claim "+claim.Name+" was recreated, so "+data.Origin()+" may have an empty volume of it",
			advice.Sayf("for its earlier volume, run `%s`; for the new one, add --snapshot latest", earlier))
	}
	return nil
}

// commandForKeptVolumes returns a restore command that names the retained volumes of all claims, so that it is not
// refused because of the next claim.
func (s *Survey) commandForKeptVolumes() advice.Command {
	command := advice.Bastide("restore", advice.Env, "--namespace", s.name())
	for _, c := range s.claims {
		if volume := s.Locator.Newest(s.subject(c.Object)).Volume; volume != "" {
			command = command.With("--claim", c.GetName(), "--volume", volume)
		}
	}
	return command
}

func volumeOf(claim *kube.Object) string { return object.Text(claim, "spec", "volumeName") }

// describeOffers returns one line for the claims of each restore point, and one for those with retained volumes.
func (s *Survey) describeOffers(recreated bool) (lines []string) {
	byPoint := map[string][]offer{}
	for _, o := range s.offers {
		switch {
		case o.recreated != recreated:
		case o.Volume != "":
			byPoint[""] = append(byPoint[""], o)
		default:
			byPoint[o.Backup.Point] = append(byPoint[o.Backup.Point], o)
		}
	}

	what := "these claims keep their current volumes: "
	if recreated {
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
