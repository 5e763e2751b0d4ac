package blueprint

// Data is a class of data that destroy keeps unless the user names it, because nothing can bring it
// back. The rest of the nodes' own disks has no class: it is the cluster that is to be destroyed.
type Data = string

// The classes, as in --delete-data.
const (
	DataPostgres Data = "postgres" // the database and its users' passwords
	DataBuckets  Data = "buckets"  // the application's buckets, with old versions
	DataRegistry Data = "registry" // images in the registry
	DataSecrets  Data = "secrets"  // secrets in Secret Manager
	DataStore    Data = "store"    // the estate's own bucket with journals and backups
	DataVolumes  Data = "volumes"  // volumes and snapshots that the cluster created for its pods
	DataLocal    Data = "local"    // local PersistentVolumes, user volumes and hostPath data, which go with their node
)

// DataAddresses are reserved public addresses, which Scaleway never gives back, and DNS records that a person has
// pointed elsewhere. Only up needs this class: destroy deletes both without it.
const DataAddresses Data = "addresses"

var DataClasses = []Data{DataPostgres, DataBuckets, DataRegistry, DataSecrets, DataStore, DataVolumes, DataLocal}

// StandsOn lists the steps that a resource needs to exist. destroy keeps them with it.
func StandsOn(spec Spec) []string {
	switch s := spec.(type) {
	case Postgres:
		return []string{s.Network}
	case PostgresDatabase:
		return []string{s.Postgres}
	case PostgresUser:
		return []string{s.Postgres}
	case PrivateNetwork:
		return []string{s.VPC}
	}
	return nil
}
