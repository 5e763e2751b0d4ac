package estate

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/input"
	"bastide/internal/outcome/advice"
)

// AuditPatchName stands for the name of a file in messages about the patch of AuditPatch.
const AuditPatchName = "kubernetes.apiServer.auditWebhook"

// AuditWebhookFile is the kubeconfig with which the API server reaches the audit webhook. It is in the audit log's
// folder, because Talos creates files only in /var, mounts no other folder of /var into the API server, and has no
// extraVolumes in the API server's document of 1.14. Only the API server and root can enter that folder.
const AuditWebhookFile = constants.KubernetesAuditLogDir + "/.webhook/kubeconfig"

// The flags that AuditPatch sets. In the mode batch, no request waits for the receiver.
const (
	auditFileFlag = "audit-webhook-config-file"
	auditModeFlag = "audit-webhook-mode"
)

// AuditPatch returns the patch that sets up the audit webhook on control plane nodes, or nil if the file has no
// webhook. The patch has a reference to the token, so that this secret is read, filled in and masked like those of
// other patches.
func (e *Estate) AuditPatch() ([]byte, error) {
	w := e.Kubernetes.APIServer.AuditWebhook
	if w == nil {
		return nil, nil
	}
	type object = map[string]any
	server, user := object{"server": w.URL}, object{}
	if w.CABundle != "" {
		pem, err := input.ReadFile(e.Path(w.CABundle), maxNamedFile)
		if err != nil {
			return nil, err
		}
		server["certificate-authority-data"] = pem
	}
	if w.Token != "" {
		user["token"] = w.Token
	}
	const name = "audit"
	kubeconfig, err := json.Marshal(object{"apiVersion": "v1", "kind": "Config", "current-context": name,
		"clusters": []object{{"name": name, "cluster": server}}, "users": []object{{"name": name, "user": user}},
		"contexts": []object{{"name": name, "context": object{"cluster": name, "user": name}}}})
	if err != nil {
		return nil, err
	}
	return json.Marshal(object{
		"machine": object{
			"files": []object{{"op": "create", "path": AuditWebhookFile, "permissions": 0o644, "content": string(kubeconfig)}},
		},
		"cluster": object{"apiServer": object{"extraArgs": object{auditFileFlag: AuditWebhookFile, auditModeFlag: "batch"}}},
	})
}

var (
	auditURL   = regexp.MustCompile(`^https://[A-Za-z0-9][A-Za-z0-9.-]*(:[0-9]{1,5})?(/[A-Za-z0-9._~/:=+-]*)?$`)
	auditToken = regexp.MustCompile(`^\$\{(\w+)\}$`)
)

// validateAuditWebhook checks the audit webhook. Its messages quote neither the address nor the token, because both
// may contain a secret.
func (s *source) validateAuditWebhook(e *Estate) {
	const path = AuditPatchName
	w := e.Kubernetes.APIServer.AuditWebhook
	if w == nil {
		return
	}
	switch at, err := url.Parse(w.URL); {
	case w.URL == "":
	case err != nil || !auditURL.MatchString(w.URL):
		s.refuse(path+".url", "is not the address of a receiver",
			"it has to begin with https://, and can have no password and no query",
			"write one such as https://audit.example.org/events; a secret goes into token")
	case strings.HasSuffix(at.Hostname(), ".svc") || strings.HasSuffix(at.Hostname(), ".cluster.local"):
		s.refuse(path+".url", "names a Service", "the API server does not use the cluster's DNS",
			"write a name or an address that the nodes can reach")
	}
	if m := auditToken.FindStringSubmatch(w.Token); m == nil && w.Token != "" {
		s.refuse(path+".token", "is not a reference to a secret", "everyone who can read the file would have the token",
			fmt.Sprintf("write \"${AUDIT_TOKEN}\", declare `AUDIT_TOKEN: {}` in secrets.values, and run `%s`",
				advice.Bastide("secrets", "set", advice.Env, "AUDIT_TOKEN")))
	} else if m != nil {
		if _, declared := e.Secrets.Values[m[1]]; !declared {
			s.refuse(path+".token", "refers to a secret that the file does not declare",
				"the receiver would get the reference as it is written",
				"declare `"+m[1]+": {}` in secrets.values")
		}
	}
	for _, flag := range []string{auditFileFlag, auditModeFlag} {
		if _, set := e.Kubernetes.APIServer.ExtraArgs[flag]; set {
			s.refuse(keyed("kubernetes.apiServer.extraArgs", flag), "cannot be set here", path+" decides it", "remove it")
		}
	}
}

// checkAuditAuthority refuses a caBundle without a certificate, with which the API server would not start. A file
// that cannot be read is reported by other checks.
func (s *source) checkAuditAuthority(e *Estate) {
	w := e.Kubernetes.APIServer.AuditWebhook
	if w == nil || w.CABundle == "" {
		return
	}
	pem, err := input.ReadFile(e.Path(w.CABundle), maxNamedFile)
	if err == nil && !x509.NewCertPool().AppendCertsFromPEM(pem) {
		s.refuse(AuditPatchName+".caBundle", quoted(w.CABundle)+" has no certificate", "the API server would not start",
			"name a file with -----BEGIN CERTIFICATE-----")
	}
}
