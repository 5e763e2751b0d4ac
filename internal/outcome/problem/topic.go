package problem

// Topic is a section of the manual's page "Problems and alerts".
type Topic string

const (
	OfAccess    Topic = "The estate and access to it"
	OfEtcd      Topic = "etcd, while it has a leader"
	OfQuorum    Topic = "etcd, without a leader"
	OfNodes     Topic = "Nodes"
	OfFile      Topic = "Differences from the file"
	OfWorkloads Topic = "Hosts, Services and volumes"
	OfArgoCD    Topic = "Applications of Argo CD"
	OfSnapshots Topic = "Backups, and the size of etcd"
	OfKeys      Topic = "Keys and certificates"
	OfUpgrades  Topic = "Upgrades and releases"
	OfRepairs   Topic = "Repairs"
	OfMaintain  Topic = "Problems of maintain itself"
	OfDoctor    Topic = "Findings of doctor"
	OfVerify    Topic = "Failures of verify"
	OfPreflight Topic = "Checks before a purchase"
)
