package estate

// secrecyMutations are rows of the table for encryption and the audit log.
var secrecyMutations = []mutation{
	{"kubernetes.encryption", "{}", ""}, // the file has Talos 1.13
	{"kubernetes.apiServer.auditWebhook", "{url: 'https://audit.example.org:8443/k8s/events'}", "-"},
	{"kubernetes.apiServer.auditWebhook", "{caBundle: ca.pem}", AuditPatchName + ".url"},
	{"kubernetes.apiServer.auditWebhook", "{url: 'http://audit.example.org'}", AuditPatchName + ".url"},
	{"kubernetes.apiServer.auditWebhook", "{url: 'https://me:secret@audit.example.org'}", AuditPatchName + ".url"},
	{"kubernetes.apiServer.auditWebhook", "{url: 'https://audit.example.org/?key=1'}", AuditPatchName + ".url"},
	{"kubernetes.apiServer.auditWebhook", "{url: 'https://falco.falco.svc:9765'}", AuditPatchName + ".url"},
	{"kubernetes.apiServer.auditWebhook", "{url: 'https://audit.example.org', token: hunter2}", AuditPatchName + ".token"},
	{"kubernetes.apiServer.auditWebhook", "{url: 'https://audit.example.org', token: '${UNDECLARED}'}", AuditPatchName + ".token"},
	{"services.postgres.encrypted", "true", "-"},
	{"services.postgres.encrypted", "luks", ""},
	{"controlPlane.workloads", "true", "-"},
	{"controlPlane.workloads", "some", ""},
}
