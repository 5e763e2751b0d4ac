package probe

import (
	"context"
	"fmt"

	"bastide/internal/estate"
	"bastide/internal/estate/iam"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
)

// Experiment tests one belief: something that bastide assumes about Scaleway, and that no simulation can confirm.
type Experiment struct {
	Name   string
	Set    Set
	Belief string

	// run returns an error if it cannot tell.
	run func(context.Context, *lab) (answer, error)
	// relies says whether a file needs the belief; nil if bastide works either way.
	relies func(*estate.Estate) bool
	// otherwise is what follows if the belief is wrong.
	otherwise string
}

// Experiments are all experiments. docs/develop/untested.md has a row for each.
var Experiments = []Experiment{
	{"mail", Free, "the account may lift the block on outgoing mail", mail,
		func(e *estate.Estate) bool { return e.Network.AllowMail },
		"up fails at the security groups; remove network.allowMail, or have Scaleway verify your identity"},
	{"rule-quota", Free, "the security groups of the account may have more than 500 rules together", rulesPerGroup, nil,
		"a public estate ends at about 40 nodes in one pool, or 22 in three"},
	{"quota-names", Free, "the API lists the quotas of addresses, rules and gigabytes under the expected names",
		quotaNames, nil,
		"bastide knows only the published limits for the missing quotas, and only warns"},
	{"dns-comments", Free, "a DNS record keeps its comment", dnsComments,
		func(e *estate.Estate) bool { return e.DNS != nil },
		"up fails at the first record; remove dns from the file, and set the records yourself"},
	{"secret-names", Free, "a deleted secret keeps its name for some days", secretNames, nil,
		"bastide still refuses the name of another estate's deleted secret for seven days, without need"},
	{"name-filter", Free, "IAM's filter by name also finds longer names", nameFilter, nil,
		"nothing changes: the commands that bastide prints compare whole names"},
	{"backup-upload", Free, "the key for backups, which can only write, may upload in parts", backupUpload,
		func(e *estate.Estate) bool { return e.Backup != nil },
		fmt.Sprintf("scheduled snapshots fail once they exceed 16 MB; take them with `%s`",
			advice.Bastide("etcd", "snapshot", advice.Env))},
	{"backup-acl", Free, "the key for backups may also set the ACL of an object, and so make it public", backupACL, nil,
		"nothing changes: the key allows less than `bastide iam` warns of"},
	{"secret-condition", Free, "the key of addons.secretsKey reads the file's secrets, and no other", secretCondition,
		func(e *estate.Estate) bool { return e.Addons.SecretsKey != nil },
		fmt.Sprintf("the key reads too much or too little; run `%s`, and if that changes nothing, "+
			"remove addons.secretsKey and delete its key", advice.Bastide("iam", advice.Env, "secrets", advice.Pipe, "sh"))},
	{"pod-image", Free, "the registry accepts the pod's kind of image, and the pod's key can pull it", podImage,
		(*estate.Estate).PushesPodImage, podFails},
	{"pod-key", Free, "the pod's key may read the estate, and may read and delete versions of objects", podKey,
		func(e *estate.Estate) bool { return e.Maintenance.InCluster }, podFails},
	{"pod-secrets", Free, "the pod's key reads the passwords of the database, and no other secret", podSecrets,
		podReadsPasswords, "the pod's key reads too much, or its restore points cannot be checked; " + withoutPod},

	{"image-import", Instance, "Scaleway imports the qcow2 files that bastide writes", imageImport,
		func(e *estate.Estate) bool { return e.Talos.MakesImage() },
		"up fails at the snapshot; import a Talos disk yourself, and name it in talos.snapshot"},
	{"public-boot", Instance, "Talos for metal boots on an Instance, and answers at its public address",
		publicBoot, public,
		"no node ever answers; use network.mode: private"},
	{"instance-uuid", Instance, "the UUID of an Instance is hard to guess, and the same after a stop", instanceUUID,
		encrypts,
		"up stops before it configures a node; write talos.diskEncryption: false"},
	{"console", Instance, "the kernel of an Instance starts with the serial console", console, nil,
		"the console shows nothing of a node that does not answer"},
	{"group-rule", Instance, "adding or deleting one rule of a security group takes effect on a running Instance",
		groupRule, func(e *estate.Estate) bool { return e.Public() && e.Admin.AdmitCaller },
		"a command is not admitted, or its address stays admitted; " + withFixedRanges},
	{"public-config", Instance, "an Instance with a public address runs a whole configuration, also after a reboot",
		publicConfig, public, withoutProtections},
	{"snapshot-alone", Instance, "a snapshot outlives its volume", snapshotAlone,
		func(e *estate.Estate) bool { return e.Backup != nil && e.Backup.Volumes },
		"a restore point cannot bring back a deleted volume; keep copies with backup.copies"},
	{"standby-detach", Instance, "a volume can be detached from an Instance that is stopped in place",
		standbyDetach, nil,
		"a restore powers workers with volumes off, and they start again only if their type is in stock"},
	{"server-deletion", Instance, "the cluster's keys may change an Instance, but not delete it", serverDeletion, nil,
		fmt.Sprintf("the keys work, but an intruder in the cluster can delete servers; run `%s` with scw 2.65.2 or later",
			renewCluster)},

	{"arm64-boot", ARM, "Talos for metal boots on an Instance with arm64", armBoot,
		func(e *estate.Estate) bool {
			return nodeOf(e, func(n estate.Node) bool { return n.Arch() == estate.ARM }).Name != ""
		},
		"nodes with arm64 never answer; choose types with x86_64"},

	{"bastion-ranges", Private, "a gateway takes the ranges of its bastion while that is on", bastionRanges, private,
		"up fails before it attaches the gateway to the private network; use network.mode: public"},
	{"gateway-attachment", Private, "a gateway whose attachment is ready reaches the private network",
		gatewayAttachment, nil, "the first up takes longer, because it attaches the gateway a second time"},
	{"bastion-refusal", Private, `the bastion reports a closed port with the word "refused"`, bastionRefusal, nil,
		"up works, but bastide might confuse a node that is starting with one that is down"},
	{"private-boot", Private,
		"an Instance without a public address boots Talos, gets a default route, and answers through the bastion",
		privateBoot, private, "no node can start; use network.mode: public"},
	{"one-lease", Private, "such an Instance gets no second default route from its public interface", oneLease,
		func(e *estate.Estate) bool { return !e.Public() && !e.PrefersPrivateRoute() },
		"nodes might not reach the internet; remove network.preferPrivateRoute"},
	{"controller-rights", Private,
		"the key of the cloud controller may create a load balancer and attach it to the private network", controllerRights,
		func(e *estate.Estate) bool { return e.Addons.CloudController.On() },
		fmt.Sprintf("Services of the type LoadBalancer stay pending; run the commands that `%s` prints",
			advice.Bastide("iam", advice.Env))},
	{"health-checks", Private, "health checks come from the private network or from 100.64.0.0/10", healthChecks, private,
		"the nodes' firewall shuts out the load balancer of the Kubernetes API; use network.mode: public"},
	{"access-list", Private,
		"a backend needs no servers, and the access list of a TCP frontend admits only listed addresses", accessList,
		func(e *estate.Estate) bool { return e.Kubernetes.PublicAPI != nil },
		"the public endpoint may admit everybody, or nobody; remove kubernetes.publicApi"},
	{"bastion-source", Private, "the bastion connects from the gateway's private address", bastionSource,
		(*estate.Estate).GuardsFirstBoot,
		"no new node answers; write talos.firstBootFirewall: false"},
	{"private-config", Private, "an Instance behind the gateway runs a whole configuration, also after a reboot",
		privateConfig, private, withoutProtections + "; also try network.preferPrivateRoute: false"},
	{"bastion-add", Private, "one entry can be added to a bastion's list, and the others stay", bastionAdd,
		func(e *estate.Estate) bool { return !e.Public() && e.Admin.AdmitCaller },
		"no command can open the bastion; " + withFixedRanges},
	{"bastion-delete", Private, "one entry can be deleted from a bastion's list, and the others stay", bastionDelete, nil,
		"bastide replaces the whole list instead, which can shut another caller out for ten seconds"},

	{"metal-rescue", Metal, "a new server boots a rescue system in which bastide can write a disk", metalRescue,
		(*estate.Estate).HasMetal,
		"up fails after it has ordered the server; use Instances"},
	{"metal-boot", Metal, "the firmware boots the disk that bastide wrote", metalBoot, (*estate.Estate).HasMetal,
		"the node never answers; name the other disk in metal.disk"},
	{"metal-uuid", Metal, "the mainboard has a UUID that Talos accepts as a key", metalUUID,
		func(e *estate.Estate) bool {
			return nodeOf(e, func(n estate.Node) bool { return n.Metal != nil && e.Encrypts(n) }).Name != ""
		},
		"the node cannot encrypt its disk; write talos.diskEncryption: false"},
	{"metal-iommu", Metal, "the IOMMU does not block the server's disks", metalIOMMU, (*estate.Estate).HasMetal,
		"the node can lose writes; add iommu=pt to talos.kernelArgs, or choose another type"},
	{"metal-mac", Metal, "IPAM shows the MAC address of the interface that has the VLAN", metalMAC,
		func(e *estate.Estate) bool { return e.HasMetal() && !e.Public() },
		"the node never joins the private network; use network.mode: public"},

	{"database-user", Database, "the first user of a database can become an ordinary one", databaseUser,
		func(e *estate.Estate) bool {
			p := e.Services.Postgres
			return p != nil && len(p.Users) > 0 && !p.Users[0].Admin
		},
		"up fails at that user; give the first of services.postgres.users admin: true"},
	{"database-restore", Database, "after a restore into a new database, its user reads, writes and alters the tables",
		databaseRestore, (*estate.Estate).DumpsDatabases,
		"applications cannot use a restored database; write backup.postgres: false, and use pg_dump"},
	{"database-in-use", Database, "a database can be deleted while a connection to it is open", databaseInUse,
		(*estate.Estate).DumpsDatabases, "restore fails at a database that is in use; stop its clients first"},
	{"restore-elsewhere", Database, "a backup loads into a database with another name, and leaves its own alone",
		restoreElsewhere, (*estate.Estate).DumpsDatabases,
		"bastide cannot try a dump safely; write backup.postgres: false, and use pg_dump"},
	{"restore-grants", Database, "a restore drops the rights that GRANT gave on tables", restoreGrants, nil,
		"nothing changes: bastide gives each table the rights that the point has listed"},
	{"database-catalog", Database, "an ordinary user can list tables and rights, and Scaleway reports its permission",
		databaseCatalog, (*estate.Estate).DumpsDatabases,
		"bastide cannot check a restored database; write backup.postgres: false, and use pg_dump"},
	{"restore-error", Database, "a backup whose dump does not load gets the status error", restoreError, nil,
		"Scaleway hides a failed restore, so only the content of the database shows it"},
	{"upgrade-detached", Database, "an instance without an endpoint can be upgraded, and the copy gets its tags",
		upgradeDetached, nil,
		"up cannot raise services.postgres.engine: it fails, and the former instance serves; upgrade in the console"},
	{"endpoint-move", Database, "a private endpoint keeps its address when it moves to another instance",
		endpointMove, nil,
		"after an upgrade, up gives the Secrets a new address; if no endpoint moves at all, upgrade in the console"},
}

// documented names the source of each belief that Scaleway states itself.
var documented = map[string]string{
	"backup-upload":  "the table of Object Storage permissions",
	"snapshot-alone": "the Block Storage API reference",
	"bastion-ranges": "the guide to the SSH bastion",
}

// DocumentedIn returns where Scaleway states a belief, or nothing. Such a belief is not open while it is untested, but
// its experiment can still find it wrong.
func DocumentedIn(experiment string) string { return documented[experiment] }

var (
	withoutPod = fmt.Sprintf("run `%s`, and if that changes nothing, set maintenance.inCluster to false",
		advice.Bastide("iam", advice.Env, estate.MaintainName, advice.Pipe, "sh"))
	podFails     = "the pod takes no restore points; " + withoutPod
	renewCluster = advice.Bastide("iam", advice.Env, iam.Cluster, advice.Pipe, "sh")
)

const withFixedRanges = "remove admin.admitCaller and admin.talosApi, and list your addresses in admin.cidrs"

const withoutProtections = "nodes fail in up or at their first reboot; " +
	"probe again with talos.diskEncryption or talos.workloadIsolation set to false, or with another type"

// neededBy says whether a file relies on the belief.
func (x Experiment) neededBy(file *estate.Estate) bool { return x.relies != nil && x.relies(file) }

func public(e *estate.Estate) bool  { return e.Public() }
func private(e *estate.Estate) bool { return !e.Public() }

// answer is what an experiment saw.
type answer struct {
	holds     bool
	seen      string
	otherwise string // replaces that of the experiment, if it is not empty
	blocks    bool   // the file cannot work so, although it does not rely on the whole belief
}

func holds(format string, args ...any) (answer, error) {
	return answer{holds: true, seen: fmt.Sprintf(format, args...)}, nil
}

func wrong(format string, args ...any) (answer, error) {
	return answer{seen: fmt.Sprintf(format, args...)}, nil
}

// inconclusiveError is the reason why an experiment gives no answer.
type inconclusiveError string

func (c inconclusiveError) Error() string { return string(c) }

// judgeRefusal turns a failed call into an answer. The belief is wrong if Scaleway declined the call. After another
// error, or if a quota is the reason, the experiment has no answer.
func judgeRefusal(c *scaleway.Cloud, what string, err error) (answer, error) {
	if scaleway.Declined(err) && !scaleway.OverQuota(err) {
		return wrong("%s", reason(c.Failed(what, err)))
	}
	return answer{}, c.Failed(what, err)
}
