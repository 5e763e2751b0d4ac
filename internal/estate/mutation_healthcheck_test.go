package estate

// healthCheckMutations are rows of the table for healthChecks.
var healthCheckMutations = []mutation{
	{"healthChecks[0].apiVersion", "v1", "-"},
	{"healthChecks[0].apiVersion", "ceph.rook.io", ""},
	{"healthChecks[0].apiVersion", "../v1", ""},
	{"healthChecks[0].apiVersion", "(removed)", ""},
	{"healthChecks[0].kind", "cephclusters", ""},
	{"healthChecks[0].namespace", "(removed)", "-"},
	{"healthChecks[0].namespace", "Rook", ""},
	{"healthChecks[0].name", "(removed)", "-"},
	{"healthChecks[0].name", "rook-ceph/rook-ceph", ""},
	{"healthChecks[0].expr", "(removed)", ""},
	{"healthChecks[0].expr", `'status.conditions.exists(c, c.type == "Ready" && c.status == "True")'`, "-"},
	{"healthChecks[0].expr", `'status.?readyReplicas.orValue(0) == object.spec.replicas'`, "-"},
	{"healthChecks[0].expr", `'status.phase = "Ready"'`, ""},
	{"healthChecks[0].expr", `status.phase == Ready`, ""},
	{"healthChecks[0].expr", `size(status.conditions)`, ""},
	{"healthChecks[0].expr", `" "`, ""},
	{"healthChecks[0].expr", `"status.a == 1 &&\n  status.b == 2\n"`, "-"},
	{"healthChecks[0].expr", `[status.ready]`, ""},
	{"healthChecks[0].timeout", "(removed)", "-"},
	{"healthChecks[0].timeout", "1h30m", "-"},
	{"healthChecks[0].timeout", "600", ""},
	{"healthChecks[0].timeout", "0s", ""},
	{"healthChecks[0].timeout", "2d", ""},
}
