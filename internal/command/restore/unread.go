package restore

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/iam"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway/identity"
)

// unreadAddOns returns why a survey has left out each add-on whose chart, manifest or API key it could not read.
func unreadAddOns(v *operation.Survey) map[string]error {
	if v.AddOns == nil {
		return nil
	}
	return v.AddOns.Wanted.LeftOut
}

// refuseUnreadAddOns keeps a working cluster from being replaced by a half-configured one. Once etcd or the workers are
// down, ending the outage matters more. A backup from another place always needs the add-ons of the file, because its
// own ones lead to the old estate.
func (r *restore) refuseUnreadAddOns(v *operation.Survey) error {
	if err := refuseMissingKeys(v); err != nil {
		return err
	}

	intact := v.Etcd.Works() && !r.committed() && !r.entry.HasStoppedWorkers()
	needsAll := intact || r.scope.moved
	if !needsAll || v.AddOns == nil || v.AddOns.Wanted.Unread == nil {
		return nil
	}

	if unread := slices.Collect(maps.Keys(unreadAddOns(v))); len(unread) > 0 && onlySafeguards(unread) {
		return nil
	}

	const what = "the restore cannot read the add-ons that it has to apply"
	why, do := outcome.Explain(v.AddOns.Wanted.Unread)
	if outcome.CodeOf(v.AddOns.Wanted.Unread) == outcome.Refused {
		return outcome.Refuse(what, why, do)
	}
	return outcome.CannotTell(what, why, do)
}

// refuseMissingKeys keeps a restore from buying servers for a destroyed estate whose API keys were deleted too. The
// backup contains the deleted keys, so no node would become ready, and no pod would get its volume.
func refuseMissingKeys(v *operation.Survey) error {
	var programs []string
	for name, err := range unreadAddOns(v) {
		if missing, is := errors.AsType[identity.NoKeyError](err); is && missing.Program == name {
			programs = append(programs, name)
		}
	}
	if onlySafeguards(programs) || v.Inventory.HasServers() {
		return nil
	}

	slices.Sort(programs)
	create := advice.Bastide("iam", advice.Env, iam.Cluster, advice.Pipe, "sh")
	return outcome.Refuse("nothing was restored", "Secret Manager has no API key for "+strings.Join(programs, ", "),
		advice.Sayf("create the keys with `%s`, and run the command again", create))
}

func onlySafeguards(addOns []string) bool {
	return !slices.ContainsFunc(addOns, func(name string) bool { return !estate.IsSafeguard(name) })
}

// describeUnreadAddOns returns a sentence for each reason why add-ons are left out.
func describeUnreadAddOns(v *operation.Survey) (lines []string) {
	byCause := map[string][]string{}
	for name, err := range unreadAddOns(v) {
		why, _ := outcome.Explain(err)
		byCause[why] = append(byCause[why], name)
	}

	for _, why := range slices.Sorted(maps.Keys(byCause)) {
		slices.Sort(byCause[why])
		lines = append(lines, advice.Sayf("restore does not apply these add-ons: %s (%s); fix that, and then run `%s`",
			joinFew(byCause[why]), why, advice.Up()).Text)
	}

	if unreadAddOns(v)[estate.StorageName] != nil {
		lines = append(lines, advice.Sayf("pods with volumes might not start until `%s` has applied the add-on %s, "+
			"so restore does not wait for them", advice.Up(), estate.StorageName).Text)
	}
	return lines
}
