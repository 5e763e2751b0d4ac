package surface

// Change is a row of the table that TestClaimsOnACluster plays: something that the model cannot do, or that can end a
// pod or a claim.
type Change struct {
	Name     string
	Patch    string   // of the file, as in Edits; it stays for the later rows
	Revert   bool     // unless another up takes it back, because the applications or the later rows need that
	Commands []string // up, if there are none
}

// ClusterChanges are played in this order. The applications run on staging-web-2 before each.
var ClusterChanges = []Change{
	{Name: "reboot", Commands: []string{"node reboot ENV staging-web-2 --yes"}},
	{Name: "replace", Commands: []string{"node replace ENV staging-web-2 --yes"}},
	{Name: "rollout", Patch: "addons: {manifests: [{name: claims, files: [claims-2.yaml]}]}"},
	{Name: "add-on-leaves", Patch: "addons: {manifests: null}", Revert: true},
	{Name: "driver-leaves", Patch: "{addons: {storage: {enabled: false}}, backup: {enabled: false}}", Revert: true},
	{Name: "fewer-workers", Patch: "pools: [{name: web, count: 1, type: PLAY2-MICRO}]", Revert: true},
	{Name: "pool-leaves", Patch: "pools: [{name: other, count: 1, type: PLAY2-MICRO}]", Revert: true},
	{Name: "taint", Revert: true, Patch: "pools: [{name: other, count: 1, type: PLAY2-MICRO}, " +
		"{name: web, count: 2, type: PLAY2-MICRO, labels: {a: b}, taints: [{key: a, value: b, effect: NoExecute}]}]"},
	{Name: "server-type", Patch: "pools: [{name: web, count: 2, type: PLAY2-NANO, disk: {size: 30GB, iops: 15000}}]"},
	{Name: "restore-etcd", Commands: []string{"etcd snapshot ENV", "restore ENV --snapshot latest --confirm staging"}},
	{Name: "restore-point", Commands: []string{"backup create ENV", "restore ENV --point latest --confirm staging"}},
	{Name: "upgrade", Patch: "talos: {version: v1.13.6}", Commands: []string{"upgrade ENV --yes"}},
	{Name: "rollback", Patch: "talos: {version: v1.13.5}", Commands: []string{"node rollback ENV staging-web-2 --yes"}},
	{Name: "rotate", Commands: []string{"secrets rotate-ca ENV --yes", "secrets rotate ENV --yes"}},
	{Name: "destroy",
		Commands: []string{"backup create ENV", "destroy ENV --yes", "restore ENV --point latest --confirm staging"}},
}

// Host is the patch with which TestAHostIsServedAfterTheAdvice adds the first host. The model has no load balancers for
// Services.
const Host = "edge: {traefik: {version: v3.7.23}, ingress: true, hosts: [{name: app.example.org, external: true}]}"
