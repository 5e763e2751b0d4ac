// Package iam lists the applications, policies and API keys that an estate needs at Scaleway, each
// with the least rights, and the commands that create them. It only reads the file: bastide itself
// never changes IAM.
//
// The permission sets have the names of Scaleway's list. Tests in the simulated region show that
// they are sufficient and necessary: bastide and plan run with them, and for the other programs the
// tests make the same calls. Grant.Doubt says what no test could show. A set allows more than its
// name suggests: Application.Also says what, and internal/sim/testdata/key-calls.txt lists every call.
package iam

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
)

// Application is a non-human user of the API, with one policy and one key.
type Application struct {
	Name    string  `json:"name"`
	For     string  `json:"for"`     // its purpose, as a sentence
	Project string  `json:"project"` // the project that its policy is limited to
	Grants  []Grant `json:"grants"`
	// Organization are rights to read that Scaleway gives only for the whole organization.
	Organization []Grant `json:"organizationGrants,omitempty"`
	// Denied is a part of its grants that a second policy takes away. An old scw cannot write that one, and an account
	// may reject it, so nothing relies on it.
	Denied Grant `json:"denied,omitzero"`
	// Condition limits which secrets SecretManagerSecretAccess reads.
	Condition string `json:"condition,omitempty"`
	Days      int    `json:"keyDays"`          // until the key expires, at most
	Keep      string `json:"keep"`             // where to store the key
	Secret    string `json:"secret,omitempty"` // secret in Secret Manager from which bastide gives the key to the program
	Region    string `json:"region,omitempty"` // of that secret
	// Also is what the key can do beyond its purpose, because its permission sets cover more.
	Also []string `json:"alsoAllows"`

	estate, home string // the estate's name and region
	preamble     string // see After
}

// Grant is a permission set and the reason for it.
type Grant struct {
	Set   string `json:"permissionSet"`
	Why   string `json:"why"`
	Doubt string `json:"doubt,omitempty"` // what no test shows
}

// How long keys are valid, in days. A key in a CI system is the easiest to lose. The others stay below a year,
// which is a common limit of organizations. The script shortens both to the limit that it reads.
const (
	KeyDays   = 364
	ciKeyDays = 90
)

// Needed lists the applications that an estate needs, bastide's own first.
func Needed(e *estate.Estate) []Application {
	apps := []Application{bastide(e), plans(e)}
	if secret := e.KeySecrets()[estate.CloudControllerName]; secret != "" {
		apps = append(apps, inCluster(e, secret, cloudController(e)))
	}
	if secret := e.KeySecrets()[estate.StorageName]; secret != "" {
		apps = append(apps, inCluster(e, secret, storage(e)))
	}
	if secret := e.KeySecrets()[estate.BackupName]; secret != "" {
		apps = append(apps, inCluster(e, secret, backup(e)))
	}
	if secret := e.KeySecrets()[estate.MaintainName]; secret != "" {
		apps = append(apps, inCluster(e, secret, maintain(e)))
	}
	if e.Services.HasSecrets() {
		apps = append(apps, secrets(e))
	}
	if len(e.Services.Buckets) > 0 {
		apps = append(apps, objectsUser(e))
	}
	if r := e.Services.Registry; r != nil && !r.Public {
		apps = append(apps, puller(e))
	}
	return apps
}

// Cluster is the name for all applications whose keys bastide gives to programs in the cluster.
const Cluster = "cluster"

// Select returns the applications that a name such as storage or Cluster stands for.
func Select(e *estate.Estate, apps []Application, name string) []Application {
	return slices.DeleteFunc(slices.Clone(apps), func(a Application) bool {
		if name == Cluster {
			return a.Secret == ""
		}
		return a.Name != e.Name+"-"+name
	})
}

// Within returns the applications with keys that live for so many days at most.
func Within(days int, apps []Application) []Application {
	apps = slices.Clone(apps)
	for i := range apps {
		apps[i].Days = min(apps[i].Days, days)
	}
	return apps
}

// inCluster is an application whose key bastide reads from Secret Manager and gives to a program
// in the cluster.
func inCluster(e *estate.Estate, secret string, a Application) Application {
	a.Secret, a.Region = secret, e.Scaleway.Region
	a.Keep = "the secret " + secret + " in Secret Manager, where bastide up reads it"
	return a
}

func named(e *estate.Estate, suffix string) Application {
	return Application{Name: e.Name + "-" + suffix, Project: e.Scaleway.Project, Days: KeyDays, estate: e.Name,
		home: e.Scaleway.Region}
}

// SuffixedName is what the script calls an application whose name an estate in another project has taken.
func SuffixedName(name, project string) string {
	start, _, _ := strings.Cut(project, "-")
	return name + "-" + start
}

// product is a Scaleway product that the estate uses.
type product struct {
	full, read string // permission sets
	why        string
}

// products lists what the file uses.
func products(e *estate.Estate) []product {
	image, file := "", ""
	if e.Talos.MakesImage() {
		// An import reads the object with the rights of the importing key.
		image, file = ", and the snapshot of their image, which is imported", " and the file of the image"
	}
	used := []product{
		{"VPCFullAccess", "VPCReadOnly", "the VPC"},
		{"PrivateNetworksFullAccess", "PrivateNetworksReadOnly", "the private network"},
		{"IPAMFullAccess", "IPAMReadOnly", "addresses in the private network"},
		{"VPCGatewayFullAccess", "VPCGatewayReadOnly", "the public gateway and its bastion"},
		{"LoadBalancersFullAccess", "LoadBalancersReadOnly", "the load balancer of the Kubernetes API"},
		{"BlockStorageFullAccess", "BlockStorageReadOnly", "the nodes' volumes" + image},
		{"InstancesFullAccess", "InstancesReadOnly", "the nodes, their security group and placement groups"},
		{"ObjectStorageFullAccess", "ObjectStorageReadOnly", "the estate's bucket with its lock" + file},
	}
	if e.Network.EdgeAddress == "reserved" {
		used[4].why += ", and the edge address"
	}
	if e.HasMetal() {
		used = append(used, product{"ElasticMetalFullAccess", "ElasticMetalReadOnly", "nodes on Elastic Metal"})
	}
	if len(e.Services.Buckets) > 0 {
		used[7].why += ", and the application's buckets"
	}
	if e.Services.Postgres != nil {
		used = append(used, product{"RelationalDatabasesFullAccess", "RelationalDatabasesReadOnly", "the database"})
	}
	if e.Services.Registry != nil || e.PushesPodImage() {
		used = append(used, product{"ContainerRegistryFullAccess", "ContainerRegistryReadOnly", "the registry's namespace"})
	}
	if e.DNS != nil {
		used = append(used, product{"DomainsDNSFullAccess", "DomainsDNSReadOnly", "records in the zone " + e.DNS.Zone})
	}
	return used
}

// bastide returns the application for bastide's own commands. It has full access to the products that the file
// uses.
func bastide(e *estate.Estate) Application {
	a := named(e, "bastide")
	a.For = "bastide up, destroy and all other commands"
	a.Keep = "SCW_ACCESS_KEY and SCW_SECRET_KEY where you run bastide up"
	a.Also = alsoOfBastide()
	a.Organization = []Grant{{Set: "OrganizationReadOnly", Why: "to read quotas before a purchase"},
		{Set: "ProjectReadOnly", Why: "to find the organization for that"}}
	if e.Store.HasPolicy() {
		a.Organization = append(a.Organization,
			Grant{Set: "IAMReadOnly", Why: "to list who else may use the estate's bucket, for its policy"})
	}
	for _, p := range products(e) {
		a.Grants = append(a.Grants, Grant{Set: p.full, Why: p.why})
	}
	switch {
	case e.Services.Postgres != nil:
		a.Grants = append(a.Grants, Grant{Set: "SecretManagerFullAccess", Why: "the database passwords that bastide generates"})
	case len(e.Services.Secrets) > 0:
		for _, g := range []struct{ set, why string }{
			{"SecretManagerReadOnly", "to list secrets, without their content"}, {"SecretManagerSecretCreate", "to create them"},
			{"SecretManagerSecretWrite", "to change their tags and protection"},
			{"SecretManagerSecretDelete", "to delete them with destroy --delete-data secrets"},
			{"SecretManagerSecretRestore", "to restore one within seven days of its deletion"},
		} {
			a.Grants = append(a.Grants, Grant{Set: g.set, Why: g.why,
				Doubt: "not tested on a real account which of the five is needed for what"})
		}
	}
	if reads := secretsRead(e); reads != "" && e.Services.Postgres == nil {
		if len(e.Services.Secrets) == 0 {
			a = withGrant(a, "SecretManagerReadOnly", "to find "+reads)
		}
		a = withGrant(a, readValues, "to read "+reads)
	}
	a.Grants = append(a.Grants, Grant{Set: "ObjectStorageBucketPolicyFullAccess",
		Why:   "to read and correct a policy that opens a bucket to everybody",
		Doubt: "Scaleway's lists disagree whether ObjectStorageFullAccess includes it"})
	return withGrant(a, "SSHKeysFullAccess", "to register admin.sshKeys; without it, add them to the project yourself")
}

// plans returns the application for checks in CI. People who are not admins hold its key, so it can change nothing,
// and read no value in Secret Manager.
func plans(e *estate.Estate) Application {
	a := named(e, "ci")
	a.For = "bastide plan, status and cost in CI: reads only"
	a.Keep, a.Days = "the CI system's secrets", ciKeyDays
	a.Also = alsoOfCI(e)
	for _, p := range products(e) {
		a.Grants = append(a.Grants, Grant{Set: p.read, Why: p.why})
	}
	if e.Services.HasSecrets() || secretsRead(e) != "" {
		a = withGrant(a, "SecretManagerReadOnly", "to list secrets, without their content")
	}
	return withGrant(a, "SSHKeysReadOnly", "to see whether admin.sshKeys are registered")
}

func cloudController(e *estate.Estate) Application {
	a := named(e, "cloud-controller")
	a.For = "the cluster's cloud controller: addresses and zones of nodes, load balancers of Services"
	a.Also = alsoOfCloudController(e)
	a.Grants = []Grant{
		{Set: "InstancesReadOnly", Why: "to find the servers of nodes"},
		{Set: "LoadBalancersFullAccess", Why: "to create load balancers for Services"},
		{Set: "PrivateNetworksFullAccess", Why: "to join them to the private network",
			Doubt: "PrivateNetworksReadOnly may be enough"},
		{Set: "IPAMReadOnly", Why: "to find the nodes' private addresses"},
	}
	if e.HasMetal() {
		a = withGrant(a, "ElasticMetalReadOnly", "to find those on Elastic Metal")
	}
	return a
}

func storage(e *estate.Estate) Application {
	a := named(e, "storage")
	a.For = "the cluster's storage driver: volumes of pods"
	a.Also = alsoOfStorage()
	a.Grants = []Grant{
		{Set: "BlockStorageFullAccess", Why: "to create volumes and snapshots"},
		{Set: "InstancesFullAccess", Why: "to attach them to nodes, which is a change of the Instance",
			Doubt: "it covers more than attaching; whether a narrower set is enough is untested"},
	}
	a.Denied = serverDeletion
	return a
}

// serverDeletion is denied to each key in the cluster that may change Instances. Scaleway does not say which finer sets
// allow a reboot or an attachment, so the grant itself stays wide.
var serverDeletion = Grant{Set: "InstancesServerDelete", Why: "to delete Instances",
	Doubt: "bastide probe --paid instance shows whether the denial works"}

// backup returns the application that uploads snapshots of etcd. It has no right to read or delete, and the
// estate's bucket keeps versions, so it cannot destroy a snapshot. Its permission set includes ACLs, though, so it
// can make an object public and then read it.
func backup(e *estate.Estate) Application {
	a := named(e, "backup")
	a.For = "the cluster's snapshots of etcd"
	a.Also = alsoOfBackup(e)
	a.Grants = []Grant{{"ObjectStorageObjectsWrite", "to write snapshots to the estate's bucket",
		"IAM cannot limit it to one bucket, so it covers all of the project"}}
	return a
}

// objectsUser returns the application with which the user's own programs use the objects in their buckets.
func objectsUser(e *estate.Estate) Application {
	a := named(e, "objects")
	a.For, a.Keep = "the application: objects in its buckets", "a secret of the application"
	a.Also = alsoOfObjects(e)
	const whole = "IAM cannot limit it to one bucket, so it covers the estate's bucket too; store.policy keeps it out"
	a.Grants = []Grant{{"ObjectStorageObjectsRead", "to read objects", whole},
		{"ObjectStorageObjectsWrite", "to write them", whole}, {"ObjectStorageObjectsDelete", "to delete them", whole}}
	return withGrant(a, "ObjectStorageBucketsRead", "to check that a bucket exists, as many programs do first")
}

// puller returns the application with which nodes pull images from the estate's private registry.
func puller(e *estate.Estate) Application {
	a := named(e, "registry-pull")
	a.For = fmt.Sprintf("nodes: pulling images from the registry namespace %s (user nologin, password the secret key)",
		e.Services.Registry.Name)
	a.Keep = "an image pull secret, or a secret of secrets.values that a patch refers to"
	if e.Tenants != nil {
		a.Keep = "an image pull secret outside the namespaces of tenants; a login on the nodes would be every tenant's too"
	}
	a.Also = alsoOfPuller()
	a.Grants = []Grant{{"ContainerRegistryReadOnly", "to pull images", "tested only with the simulated registry"}}
	return a
}

func withGrant(a Application, set, why string) Application {
	a.Grants = append(a.Grants, Grant{Set: set, Why: why})
	return a
}

func (a Application) Sets() []string {
	var out []string
	for _, g := range a.Grants {
		out = append(out, g.Set)
	}
	slices.Sort(out)
	return out
}
