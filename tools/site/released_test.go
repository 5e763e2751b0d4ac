package main

import (
	"os"
	"strings"
	"testing"
)

// releasedAddresses are the pages and headings of docs/ that the latest release names in its messages and examples.
var releasedAddresses = []string{
	"add-ons.md", "api-keys.md", "autoscale.md", "backup.md", "backup.md#what-a-restore-point-contains", "create.md",
	"develop/simulator.md", "estate-file.md", "first-application.md", "https.md", "https.md#closed-paths", "install.md", "limits.md",
	"monitoring.md", "simulator.md", "upkeep.md",
	"node-changes.md#budgets", "node-changes.md#drains-and-health-checks", "node-changes.md#pods-that-fit-nowhere", "other-data.md",
	"problems.md", "pull-requests.md", "restore.md#status-reports-lost-data",
	"simulator.md#real-talos-nodes", "team.md#an-admin-leaves", "team.md#an-old-checkout", "tenants.md",
	"troubleshoot.md#etcd-is-full", "upkeep.md#run-maintain-in-the-cluster", "upkeep.md#when-a-receiver-fails",
	"volumes.md#a-claim-is-nearly-full", "volumes.md#save-a-claim-that-was-deleted-by-mistake",
}

func TestReleasedAddressesKeepWorking(t *testing.T) {
	files, err := build(os.DirFS("../.."))
	if err != nil {
		t.Fatal(err)
	}
	for _, address := range releasedAddresses {
		link := `<a href="` + strings.Replace(address, ".md", ".html", 1) + `"></a>`
		files["docs/released.html"] = append(files["docs/released.html"], link...)
	}
	if err := check(files); err != nil {
		t.Error(err)
	}
}
