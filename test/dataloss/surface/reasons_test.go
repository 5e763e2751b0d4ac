package surface

// excuse says why some fields or commands are not played. Data means that of Block Storage claims, of the database and
// of backups. A node's own disks go with it, also their local volumes: no point contains those, and the plan names them.
type excuse struct {
	names string // a star stands for the rest of a name
	why   string
	row   string // of ClusterChanges, which plays the only effect that they can have on data
	scene string // plays them on a cluster, and reads the data back
}

var otherFields = []excuse{
	{names: "apiVersion kind acknowledged", why: "they say how to read the file"},
	{names: "name scaleway.project", why: "another value describes another estate, which finds none of this one's resources"},
	{names: "network.vpc", why: "up refuses to change it, and no data is stored in a VPC"},
	{names: "scaleway.region scaleway.zones scaleway.lostZones", scene: "soak/lost-zone"},
	{names: "backup.holdAddOns", scene: "soak/bad-release"},
	{names: "backup.volumes", why: "the ledger's rules need points, so TestPointsOutlastTheirSections plays it"},

	{names: "edge.acme.* edge.hosts.* edge.traefik.args edge.traefik.retry",
		why: "they change only routes, certificates and DNS records"},
	{names: "edge.pools edge.onControlPlane edge.proxy",
		why: "they choose the proxy and its nodes, which the model lacks; TestAHostIsServedAfterTheAdvice plays the default"},
	{names: "admin.* api.* dns.* kubernetes.publicApi.* network.allowMail network.gateway.type network.preferPrivateRoute",
		why: "they change only addresses and firewalls"},
	{names: "people.* store.policy store.exclude addons.storage.key " +
		"addons.secretsKey.* backup.etcd.key maintenance.pod.key maintenance.pod.replicaKey.*",
		why: "they say who has access; the key of backups is in the secrets bundle, which the edit recipient encrypts again"},
	{names: "frozen healthChecks.* pools.canary pools.maxUnavailable maintenance.window.*", why: "they only delay or stop a change"},
	{names: "maintenance.alerts.* maintenance.defragment maintenance.inCluster maintenance.pod.image",
		why: "they say where maintain runs and whom it tells; the search plays it with and without the pod"},
	{names: "services.buckets.* services.registry.* services.secrets.*", why: "no claim, database or restore point is stored there"},
	{names: "controlPlane.*", why: "etcd is replicated to new members, and pods leave these nodes through a drain", row: "reboot"},

	{names: "addons.charts.* addons.defaults addons.certManager.* addons.cilium.* addons.cloudController.* addons.gateway.* " +
		"addons.manifests.kustomization addons.manifests.namespace " +
		"addons.kubeletCertificates.* addons.metricsServer.* addons.sandbox.* tenants.* gitops.* secrets.values",
		why: "they add, change or remove objects of add-ons", row: "add-on-leaves"},
	{names: "kubernetes.admission.* kubernetes.apiServer.* kubernetes.etcd.* kubernetes.kubelet.* " +
		"kubernetes.oidc.* kubernetes.version network.pods network.services pools.taints.startup " +
		"talos.workloadIsolation maintenance.repair.rebootAfter maintenance.repair.releaseAfter",
		why: "they restart programs or nodes", row: "reboot"},
	{names: "kubernetes.encryption.* talos.patches.*", row: "reboot",
		why: "they restart programs or nodes, and talos/atrest.go refuses a change that would make etcd's data unreadable"},
	{names: "talos.extensions talos.kernelArgs pools.extensions", why: "they give nodes another image", row: "upgrade"},
	{names: "talos.diskEncryption talos.firstBootFirewall talos.image.source talos.snapshot pools.zones pools.ephemeral.* pools.metal.* " +
		"maintenance.repair.replaceAfter maintenance.repair.deleteLocalData",
		why: "they concern a node's own server and disks, which no point contains", row: "replace"},
	{names: "pools.maxCount pools.names", why: "they decide which workers leave", row: "fewer-workers"},
}

var otherCommands = []excuse{
	{names: "backup.list cost diff doctor etcd.list export.tofu gitops.password graph history image.check image.list output plan " +
		"render.* explain schema secrets.fingerprint secrets.list secrets.show support validate version watch help",
		why: "they only read"},
	{names: "door kubectl talosctl kubeconfig talosconfig", why: "they give access, and change nothing themselves"},
	{names: "backup.show node.list", why: "they only read"},
	{names: "init rehearse sim.* secrets.keygen secrets.new secrets.import secrets.restore secrets.set secrets.remove",
		why: "they write files on this machine, and delete no secrets bundle"},
	{names: "image.build image.prune probe verify", why: "they delete only Talos's images, or what they have created themselves"},
	{names: "import node.cordon node.uncordon unlock", why: "they write only tags, a Node or the lock"},
	{names: "etcd.defrag node.reset", why: "they rewrite one node's own disk, and a reset drains it first", row: "reboot"},
	{names: "autoscale", why: "it removes workers", row: "fewer-workers"},
	{names: "gitops.handover gitops.takeback", why: "they change who applies an add-on, and takeback then applies it", row: "rollout"},
	{names: "gitops.resume", scene: "soak/argo-cd"},
}
