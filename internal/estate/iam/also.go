package iam

import "bastide/internal/estate"

// A permission set covers a whole product in the whole project, so each key can do more than its program needs.
// These texts say what, as far as it matters for secrets and data. They follow Scaleway's list of permission sets,
// its table of S3 actions, and the fields of its API's answers. docs/api-keys.md has the same in a table.

const (
	otherProject = "keep buckets with customers' data or with the state of OpenTofu in another project"
	userData     = "read the user data of every Instance in the project; bastide puts nothing there"
	rescueLogin  = "read the password of an Elastic Metal server's rescue system, " +
		"which runs while bastide writes the server's disk"
	publish = "make any object whose name it knows public, and then read it without a key"
)

func alsoOfBastide() []string {
	return []string{
		"delete the estate, and read the nodes' disks, which have the cluster's secrets; give it only to admins",
	}
}

func alsoOfCI(e *estate.Estate) []string {
	also := []string{
		"download every object of every bucket in the project; " + otherProject,
		"download the etcd snapshots, the journals and the copies of secrets.age, which only an admin's age key decrypts",
		userData,
	}
	if e.HasMetal() {
		also = append(also, rescueLogin)
	}
	if e.Services.Postgres != nil {
		also = append(also, "download a backup or a log of the database after somebody exported it, until that link expires")
	}
	if e.CopiesPoints() && e.DumpsDatabases() {
		also = append(also, "download the plain dump of a database while bastide copies it to the replica")
	}
	if e.CopiesPoints() && e.Backup.Volumes && !e.Store.HasPolicy() {
		also = append(also, "download a plain volume on its way to or from the replica; store.policy prevents that")
	}
	if e.Services.Registry != nil || e.PushesPodImage() {
		also = append(also, "pull every private image of the project")
	}
	if e.DNS != nil {
		also = append(also,
			"perhaps read a DNS zone's TSIG key, and the private key of a certificate that Scaleway issued for the zone")
	}
	return also
}

func alsoOfCloudController(e *estate.Estate) []string {
	also := []string{
		"change or delete every load balancer and private network of the project, also those of the Kubernetes API", userData,
	}
	if e.HasMetal() {
		also = append(also, rescueLogin)
	}
	return also
}

func alsoOfStorage() []string {
	return []string{
		"create, stop and delete every Instance and volume of the project",
		"read and delete the snapshots of volumes that restore points have",
		"copy the disk of a control plane node, which has the cluster's secrets; guard it like an admin's key",
	}
}

func alsoOfBackup(e *estate.Estate) []string {
	also := []string{"overwrite objects in every bucket of the project that has no policy; " + otherProject,
		"there, " + publish}
	if e.Store.HasPolicy() {
		return append(also,
			"overwrite snapshots, whose old versions stay; "+
				"the bucket policy keeps it from the rest of the estate's bucket")
	}
	return append(also,
		"overwrite the estate's snapshots, records of points, lock, journals and image file; "+
			"store.policy limits it to the snapshots")
}

func alsoOfObjects(e *estate.Estate) []string {
	also := []string{"read, overwrite, delete and publish the objects of every bucket in the project that has no policy",
		"list the project's buckets, and read the settings of those without a policy"}
	if !e.Store.HasPolicy() {
		also = append(also,
			"delete the estate's etcd snapshots for good; store.policy prevents that")
	}
	return also
}

func alsoOfSecrets(e *estate.Estate) []string {
	also := []string{"list the names, descriptions and tags of all secrets in the project"}
	if e.Services.Postgres != nil {
		also = append(also, "read the password of every database user, also of an admin")
	}
	return also
}

func alsoOfPuller() []string {
	return []string{"list and pull the images of every registry namespace in the project"}
}
