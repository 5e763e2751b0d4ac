package iam

import (
	"fmt"

	"bastide/internal/estate"
)

// maintain returns the application of the pod that runs bastide maintain. It reads what the key ci reads, and changes
// only the products that its tasks need.
func maintain(e *estate.Estate) Application {
	a := named(e, estate.MaintainName)
	a.For = "bastide maintain in the cluster: checks, restore points and reboots"
	a.Also = []string{"delete " + e.PodCanDelete(), "read all that the key ci reads"}
	writes := map[string]Grant{}
	if e.TakesPoints() {
		writes["BlockStorageReadOnly"] = Grant{Set: "BlockStorageFullAccess", Why: "to take and delete snapshots of volumes"}
		a.Also = append(a.Also, "copy the disk of a control plane node; guard it like an admin's key")
	}
	if e.DumpsDatabases() {
		writes["RelationalDatabasesReadOnly"] = Grant{Set: "RelationalDatabasesFullAccess",
			Why: "to take, check and delete backups of the database"}
	}
	if e.Maintenance.Repair != nil {
		writes["InstancesReadOnly"] = Grant{Set: "InstancesFullAccess", Why: "to reboot dead workers"}
		writes["ElasticMetalReadOnly"] = Grant{Set: "ElasticMetalFullAccess", Why: "to reboot those on Elastic Metal"}
		a.Denied = serverDeletion // also with replaceAfter: only a round with an admin's keys replaces a node
	}
	for _, g := range plans(e).Grants {
		if wider, is := writes[g.Set]; is {
			g = wider
		}
		a.Grants = append(a.Grants, g)
	}
	a = withGrant(a, "ObjectStorageObjectsWrite", "to take the lock, and to write etcd snapshots and journals")
	a = withGrant(a, "ObjectStorageObjectsDelete", "to release the lock, and to prune")
	if e.DumpsDatabases() {
		a.Condition = inRegion(e, fmt.Sprintf("resource.name.startsWith(%q)", estate.PasswordsPath(e.Name)+"/"))
		a = withGrant(a, readValues, "to read the passwords of database users, with which a point lists their tables")
	}
	return a
}
