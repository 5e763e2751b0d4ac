package namespace

import (
	"context"
	"maps"
	"slices"
	"strings"

	"bastide/internal/kube"
	"bastide/internal/operation/backup/loss"
	"bastide/internal/operation/backup/source"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// offer is data of a point that a claim does not get from this restore, because it replaces nothing.
type offer struct {
	source.Claim
	anew bool // the claim was created anew since, so it may be empty
}

// findOffers looks at the claims that exist, and at those whose point may have saved an empty successor.
func (s *Survey) findOffers(ctx context.Context) error {
	for _, o := range s.Content.objects {
		d := s.Data[o.GetName()]
		switch exists := slices.Contains(s.existing, o); {
		case !isClaim(o), slices.Contains(s.Content.named, volumeOf(o)):
		case d.Earlier != nil && !s.FromPoint && (exists || d.State.Usable() || d.State == source.Absent):
			s.offers = append(s.offers, offer{*d.Earlier, loss.Succeeds(d.Volume.Volume, d.Earlier.Volume.Volume)})
		case exists && d.State.Usable():
			have, err := s.API.Find(ctx, o)
			if err != nil {
				return unread(nameOf(o), err)
			}
			s.offers = append(s.offers, offer{d, have == nil || loss.Succeeds(volumeOf(have), d.Volume.Volume)})
		}
	}
	return s.refuseGuess()
}

// refuseGuess lets the user choose between two volumes of a claim, because a restore of either ends the alert, and so
// lets the other's points go.
func (s *Survey) refuseGuess() error {
	for _, c := range s.claims {
		if d := s.Data[c.GetName()]; c.from != nil && d.Earlier != nil && !s.Named && s.progress.Run == "" {
			return outcome.Refuse(nothingChanged,
				"the claim "+c.GetName()+" was created anew, so "+d.Origin()+" may have an empty volume of it",
				advice.Sayf("for its earlier volume, run `%s`; for the new one, add --snapshot latest", d.Earlier.Command()))
		}
	}
	return nil
}

func volumeOf(claim *kube.Object) string { return text(claim, "spec", "volumeName") }

// describeOffers gives one command for the claims of each point.
func (s *Survey) describeOffers(anew bool) (lines []string) {
	byPoint := map[string][]source.Claim{}
	for _, o := range s.offers {
		if o.anew == anew {
			byPoint[o.Backup.ID] = append(byPoint[o.Backup.ID], o.Claim)
		}
	}
	for _, point := range slices.Sorted(maps.Keys(byPoint)) {
		first := byPoint[point][0]
		command := first.ReplaceCommand()
		names := []string{first.Volume.Claim}
		for _, d := range byPoint[point][1:] {
			command = command.With("--claim", d.Volume.Claim)
			names = append(names, d.Volume.Claim)
		}
		what := "these claims keep their present volumes: "
		if anew {
			what = "these claims were created anew, and lack the data of their earlier volumes: "
		}
		lines = append(lines, advice.Sayf("%s; `%s` gives them that of %s, and you need not stop a workload or Argo CD",
			what+strings.Join(names, ", "), command, first.Origin()).Text)
	}
	return lines
}
