package problem

import "bastide/internal/outcome/advice"

// Upgrades and releases, which only maintain reports.
var (
	NewRelease = define(Entry{
		Name:     "new-release",
		Topic:    OfUpgrades,
		Severity: Info,
		Meaning:  "A newer patch release of Talos or Kubernetes is available than the one in the file.",
		Do: advice.Sayf("Change the version in the file, or run `%s` with the version from the message.",
			advice.Bastide("upgrade", advice.Env, "--to", "VERSION")),
	})

	SupportEnded = define(Entry{
		Name:     "support-ended",
		Topic:    OfUpgrades,
		Severity: Info,
		Meaning:  "The Talos or Kubernetes minor version in the file is out of support, or soon will be.",
		Do:       advice.Say("Upgrade one step at a time. The message names the next step."),
	})

	VersionVulnerable = define(Entry{
		Name:     "version-vulnerable",
		Topic:    OfUpgrades,
		Severity: Warning,
		Meaning: "The file selects an add-on version with published vulnerabilities. bastide knows only the " +
			"advisories that were published before it was built.",
		Do: advice.Sayf("Write the line from the message into the file, and run `%s`.", advice.Up()),
	})

	ReleaseBroken = define(Entry{
		Name:     "release-broken",
		Topic:    OfUpgrades,
		Severity: Info,
		Meaning:  "The Image Factory marks the Talos version in the file as broken, and does not build images for it.",
		Do:       advice.Say("Upgrade to the version that the message names."),
	})

	UpgradeWaiting = define(Entry{
		Name:     "upgrade-waiting",
		Topic:    OfUpgrades,
		Severity: Info,
		Meaning: "The file specifies a newer version than the cluster runs. The upgrade is waiting for the maintenance " +
			"window, for the estate to be healthy, or for a person to start it.",
		Do: advice.Sayf("If the upgrade is waiting for the maintenance window, do nothing. Otherwise run `%s`.",
			advice.Bastide("upgrade", advice.Env)),
	})

	UpgradeMissed = define(Entry{
		Name:     "upgrade-missed",
		Topic:    OfUpgrades,
		Severity: Warning,
		Meaning:  "A maintenance window has passed without the pending upgrade starting.",
		Do: advice.Sayf("Check that `maintain` runs with an admin's credentials during the window, and that the "+
			"estate is healthy. To upgrade now, run `%s`.",
			advice.Bastide("upgrade", advice.Env)),
	})

	UpgradeUnfinished = define(Entry{
		Name:     "upgrade-unfinished",
		Topic:    OfUpgrades,
		Severity: Warning,
		Meaning:  "An upgrade is incomplete, so parts of the cluster run different versions.",
		Do: advice.Sayf("Run `%s` to continue the upgrade.",
			advice.Bastide("upgrade", advice.Env)),
	})
)
