package problem

import "bastide/internal/outcome/advice"

// Upgrades and releases, which only maintain reports.
var (
	NewRelease = define(Entry{
		Name:     "new-release",
		Topic:    OfUpgrades,
		Severity: Info,
		Meaning:  "Talos or Kubernetes has a newer patch release than the file names.",
		Do: advice.Sayf("Change the version in the file, or run the `%s` of the message.",
			advice.Bastide("upgrade", advice.Env, "--to", "VERSION")),
	})

	SupportEnded = define(Entry{
		Name:     "support-ended",
		Topic:    OfUpgrades,
		Severity: Info,
		Meaning:  "The file's minor version of Talos or Kubernetes is out of support, or is about to be.",
		Do:       advice.Say("Upgrade one step at a time. The message names the next step."),
	})

	ReleaseBroken = define(Entry{
		Name:     "release-broken",
		Topic:    OfUpgrades,
		Severity: Info,
		Meaning:  "The Image Factory marks the file's Talos version as broken, and builds no image of it.",
		Do:       advice.Say("Upgrade to the version that the message names."),
	})

	UpgradeWaiting = define(Entry{
		Name:     "upgrade-waiting",
		Topic:    OfUpgrades,
		Severity: Info,
		Meaning: "The file names a newer version than the one that runs. The upgrade waits for the maintenance " +
			"window, for a healthy estate, or for a person.",
		Do: advice.Sayf("Nothing, if it waits for the window. Otherwise run `%s`.",
			advice.Bastide("upgrade", advice.Env)),
	})

	UpgradeMissed = define(Entry{
		Name:     "upgrade-missed",
		Topic:    OfUpgrades,
		Severity: Warning,
		Meaning:  "A maintenance window has passed, and the upgrade did not begin in it.",
		Do: advice.Sayf("Check that rounds with an admin's keys run during the window, and that the estate is healthy. "+
			"Or run `%s`.",
			advice.Bastide("upgrade", advice.Env)),
	})

	UpgradeUnfinished = define(Entry{
		Name:     "upgrade-unfinished",
		Topic:    OfUpgrades,
		Severity: Warning,
		Meaning:  "An upgrade is half done, so that parts of the cluster run different versions.",
		Do: advice.Sayf("Run `%s`, which continues it.",
			advice.Bastide("upgrade", advice.Env)),
	})
)
