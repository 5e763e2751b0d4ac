package estate

import (
	"regexp"

	"bastide/internal/estate/component"
)

// constraints are the schema's keywords for rules on one value, by type or field in Go.
// They use the validation's own patterns and lists. A test checks that every field exists.
var constraints = map[string]map[string]any{
	"Estate.APIVersion": {"const": APIVersion},
	"Estate.Kind":       {"const": Kind},
	"Estate.Name":       {"pattern": dnsLabel.String(), "maxLength": MaxNameLength},
	"Scaleway.Project":  {"pattern": canonicalUUID.String()},
	"Network.VPC":       {"pattern": canonicalUUID.String()},
	"Scaleway.Region":   offer(regions, regionForm),
	"Scaleway.Zones": {"minItems": 1, "maxItems": 1,
		"items": zoneOffer(homeZones(regions...), onlyForNodes)},
	"Secrets.Recipients": {"uniqueItems": true},
	"Secrets.Values":     {"propertyNames": map[string]any{"pattern": SecretName.String()}},
	"Store.Bucket":       {"pattern": bucketName.String()},
	"Replica.Endpoint":   {"pattern": replicaAddress.String()},
	"Replica.Region":     {"pattern": replicaRegion.String()},
	"Replica.Bucket":     {"pattern": replicaBucket.String()},
	"Talos.Version":      {"pattern": talosVersion.String()},
	"Talos.Extensions": {
		"uniqueItems": true, "items": map[string]any{"type": "string", "pattern": extensionName.String()},
	},
	"Pool.Extensions": {
		"uniqueItems": true, "items": map[string]any{"type": "string", "pattern": extensionName.String()},
	},
	"Talos.KernelArgs": {
		"uniqueItems": true, "items": map[string]any{"type": "string", "pattern": kernelArgument.String()},
	},
	"Image.Source":         {"enum": imageSources},
	"Kubernetes.Version":   {"pattern": kubernetesVersion.String()},
	"AdmissionPlugin.Name": {"enum": component.AdmissionPlugins},
	"APIServer.ExtraArgs":  argumentNames(),
	"Etcd.ExtraArgs":       argumentNames(),
	"Kubelet.ExtraArgs":    argumentNames(),
	"AuditWebhook.URL":     {"pattern": auditURL.String()},
	"AuditWebhook.Token":   {"pattern": auditToken.String()},
	"Encryption.Resources": {
		"uniqueItems": true, "items": map[string]any{"type": "string", "pattern": resourceName.String()},
	},
	"OIDC.Issuer":            {"pattern": oidcIssuer.String()},
	"OIDC.Username":          {"pattern": claimName.String()},
	"OIDC.Groups":            {"pattern": claimName.String()},
	"OIDC.Prefix":            {"pattern": oidcPrefix.String()},
	"CloudController.Key":    {"pattern": secretPart.String()},
	"CloudController.Prefix": {"pattern": balancerPrefix.String()},
	"SecretsKey.Key":         {"pattern": secretPart.String()},
	"Storage.Key":            {"pattern": secretPart.String()},
	"EtcdBackup.Key":         {"pattern": secretPart.String()},
	"Manifests.Name":         {"pattern": dnsLabel.String(), "maxLength": maxAddOnName},
	"Manifests.Namespace":    {"pattern": dnsLabel.String(), "maxLength": 63},
	"Chart.Name":             {"pattern": dnsLabel.String(), "maxLength": maxAddOnName},
	"Chart.Namespace":        {"pattern": dnsLabel.String(), "maxLength": 63},
	"Chart.PodSecurity":      {"enum": PodSecurityLevels},
	"Chart.Repository":       {"pattern": chartRepository.String()},
	"Chart.Chart":            {"pattern": chartName.String()},
	"Chart.Version":          {"pattern": chartVersion.String()},
	"Chart.Digest":           {"pattern": ChartDigest.String()},
	"GitOps.Repository":      {"pattern": gitRepository.String()},
	"GitOps.PasswordVersion": {"minimum": 1, "maximum": maxPasswordVersion},
	"GitOps.Version":         {"pattern": chartVersion.String()},
	"Manifests": {"if": map[string]any{"required": []string{"kustomization"}},
		"else": map[string]any{"required": []string{"files"},
			"properties": map[string]any{"files": map[string]any{"minItems": 1}}}},
	"Network": {"if": map[string]any{"properties": map[string]any{
		"mode": map[string]any{"pattern": caseless("^" + ModePublic + "$")},
	}, "required": []string{"mode"}},
		"then": map[string]any{"properties": map[string]any{"cidr": false, "gateway": map[string]any{"type": "null"}}},
		"else": map[string]any{"required": []string{"cidr"}}},
	"Network.Mode":                  {"enum": networkModes},
	"Gateway.Type":                  offer(gatewayTypes, gatewayType),
	"Admin":                         rangesOrCaller,
	"Admin.CIDRs":                   {"uniqueItems": true},
	"Admin.AddressURL":              {"pattern": "^https://"},
	"PublicAPI.CIDRs":               {"uniqueItems": true, "minItems": 1, "maxItems": mostPublicRanges},
	"Admin.KubernetesCIDRs":         {"uniqueItems": true},
	"Admin.Door":                    {"enum": doors},
	"Admin.TalosAPI":                {"enum": talosAPIs},
	"Estate.Acknowledged":           {"uniqueItems": true},
	"Estate.Frozen":                 {"uniqueItems": true},
	"Edge.Pools":                    {"uniqueItems": true},
	"Admin.SSHKeys":                 {"uniqueItems": true},
	"API.LoadBalancer":              offer(loadBalancerTypes, loadBalancerType),
	"API.Names":                     {"uniqueItems": true},
	"ControlPlane.Count":            {"enum": []int{1, 3, 5, 7}},
	"ControlPlane.Zones":            {"uniqueItems": true, "items": zoneOffer(nodeZones(regions...), nil)},
	"ControlPlane.Type":             typesOf(RoleControlPlane),
	"ControlPlane.Labels":           labels(),
	"Pool.Name":                     {"pattern": dnsLabel.String(), "not": map[string]any{"enum": reservedPools}},
	"Pool.Count":                    {"minimum": 0, "maximum": maxNodes},
	"Pool.Zones":                    {"uniqueItems": true, "items": zoneOffer(nodeZones(regions...), nil)},
	"Pool.MaxCount":                 {"minimum": 0, "maximum": maxNodes},
	"Pool.MaxUnavailable":           {"minimum": 1, "maximum": maxNodes},
	"Pool.Type":                     typesOf(RoleWorker),
	"Metal.Billing":                 {"enum": billings},
	"Metal.Bandwidth":               {"pattern": bandwidth.String()},
	"LocalVolume.Name":              {"pattern": dnsLabel.String(), "maxLength": longestVolumeName},
	"MetalDisk.Transport":           {"enum": transports},
	"MetalDisk.Position":            {"minimum": 0, "maximum": mostMetalDisks},
	"MetalDisk.Path":                {"pattern": diskPath.String()},
	"Pool.Labels":                   labels(),
	"Disk.IOPS":                     {"enum": volumeIOPS},
	"Taint.Key":                     {"pattern": labelKey},
	"Taint.Effect":                  {"enum": taintEffects},
	"AdmissionPlugin.Configuration": {"minLength": 1},

	"Estate": {"if": map[string]any{"required": []string{"people"},
		"properties": map[string]any{"people": map[string]any{"not": map[string]any{"type": "null"},
			"contains": map[string]any{"required": []string{"role"},
				"properties": map[string]any{"role": map[string]any{"pattern": caseless("^" + PersonAdmin + "$")}}}}}},
		"else": map[string]any{"required": []string{"secrets"},
			"properties": map[string]any{"secrets": needs("recipients"), "admin": needs("sshKeys")}}},
	"Person.Name": {
		"pattern": personName.String(), "maxLength": maxPersonName, "not": map[string]any{"enum": reservedPeople},
	},
	"Person.Role":   {"enum": personRoles},
	"Person.Groups": {"uniqueItems": true, "items": map[string]any{"type": "string", "pattern": groupName.String()}},

	"Tenants.Pools":   {"minItems": 1, "uniqueItems": true},
	"Tenants.Runtime": {"enum": runtimes},
	"Tenant.Name":     {"pattern": namespaceName.String()},
	"Allow.To":        {"enum": allowTargets},
	"Allow.Namespace": {"pattern": namespaceName.String()},
	"Allow.Protocol":  {"enum": allowProtocols},
	"Allow.Ports":     {"minItems": 1},
	"Tenant.People":   {"uniqueItems": true},
	"Tenant.Groups":   {"uniqueItems": true},
	"Quota.Pods":      {"minimum": 0, "maximum": mostObjects},

	"Quota.ObjectSize": {"pattern": writtenTenantSize.String()},
	"Quota.Storage": {"additionalProperties": map[string]any{
		"type": []string{"string", "integer"}, "pattern": writtenTenantSize.String(), "minimum": 0, "maximum": 0,
	}},

	"Tenants.PriorityClasses": {"uniqueItems": true},

	"HealthCheck.APIVersion": {"pattern": groupVersion.String()},
	"HealthCheck.Kind":       {"pattern": kindName.String()},
	"HealthCheck.Namespace":  {"pattern": namespaceName.String()},

	"Alerts.Chat":     {"enum": Chats},
	"Window.Days":     {"minItems": 1, "uniqueItems": true, "items": map[string]any{"type": "string", "enum": weekdays}},
	"Window.Start":    {"pattern": timeOfDay.String()},
	"Window.Hours":    {"minimum": 1, "maximum": longestWindow},
	"Window.TimeZone": {"pattern": zoneName.String()},

	"Postgres.Engine":           offer(postgresEngines, postgresEngine),
	"Postgres.Type":             {"pattern": databaseType.String()},
	"Postgres.Settings":         {"propertyNames": map[string]any{"pattern": settingName.String()}},
	"Postgres.Databases":        {"uniqueItems": true, "items": databaseNames()},
	"Postgres.Users":            {"minItems": 1},
	"DatabaseVolume.IOPS":       {"enum": volumeIOPS},
	"DatabaseBackup.EveryHours": {"minimum": 1, "maximum": mostBackupHours},
	"DatabaseBackup.KeepDays":   {"minimum": 1, "maximum": mostBackupDays},
	"DatabaseUser.Name":         databaseNames(),
	"DatabaseUser.Namespaces": {"uniqueItems": true,
		"items": map[string]any{"type": "string", "pattern": namespaceName.String()}},
	"DatabaseUser.PasswordVersion": {"minimum": 1, "maximum": maxPasswordVersion},
	"DatabaseUser.Privileges":      {"additionalProperties": map[string]any{"enum": permissions}},

	"Edge.Hosts":          {"maxItems": mostHosts * len(gateways)},
	"Edge.Proxy":          {"enum": proxies},
	"EdgeHost.Service":    {"pattern": backendText.String()},
	"EdgeHost.Namespace":  {"pattern": namespaceName.String()},
	"ACME.Server":         {"pattern": acmeServer.String()},
	"EdgeHost.HealthPath": {"pattern": healthPath.String()},
	"Traefik.Version":     {"pattern": traefikVersion.String()},

	"Network.EdgeAddress":          {"enum": edgeAddresses},
	"Bucket.Name":                  {"pattern": bucketName.String()},
	"Bucket.Versioning":            {"enum": versionings},
	"LifecycleRule.Name":           {"minLength": 1, "maxLength": 255},
	"LifecycleRule.ExpireDays":     {"minimum": 0, "maximum": mostRuleDays},
	"LifecycleRule.OldVersionDays": {"minimum": 0, "maximum": mostRuleDays},
	"LifecycleRule.AbortDays":      {"minimum": 0, "maximum": mostRuleDays},
	"CORSRule.Origins":             {"minItems": 1, "uniqueItems": true},
	"CORSRule.Methods":             {"minItems": 1, "uniqueItems": true, "items": map[string]any{"enum": corsMethods}},
	"CORSRule.MaxAgeSeconds":       {"minimum": 0},
	"Registry.Name":                {"pattern": registryName.String()},
	"SecretContainer.Type":         {"enum": secretTypes},
	"SecretContainer.Tags":         {"uniqueItems": true},
	"EtcdBackup.Every":             {"enum": backupPeriods},
	"Copies.Every":                 {"enum": copyPeriods},
	"Copies.Keep":                  {"minimum": 1, "maximum": mostSnapshots},
	"Copies.Daily":                 {"minimum": 0, "maximum": mostSnapshots},
	"Copies.Weekly":                {"minimum": 0, "maximum": mostSnapshots},
	"Copies.Check":                 {"enum": checkPeriods},
	"Points.Every":                 {"enum": backupPeriods},
	"Points.Keep":                  {"minimum": 1, "maximum": mostSnapshots},
	"Points.Daily":                 {"minimum": 0, "maximum": mostSnapshots},
	"Points.Weekly":                {"minimum": 0, "maximum": mostSnapshots},
	"Points.Check":                 {"enum": checkPeriods},
	"KeepSnapshots.Last":           {"minimum": 1, "maximum": mostSnapshots},
	"KeepSnapshots.Daily":          {"minimum": 1, "maximum": mostSnapshots},
	"KeepSnapshots.Weekly":         {"minimum": 1, "maximum": mostSnapshots},
	"DNS.TTL":                      {"minimum": shortestTTL, "maximum": longestTTL},
}

// Kubernetes' forms of labels: a name of at most 63 characters, optionally with a domain
// and a slash, and a value that can be empty.
const (
	labelWord  = `[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?`
	labelKey   = `^([a-z0-9]([a-z0-9.-]*[a-z0-9])?/)?` + labelWord + `$`
	labelValue = `^(` + labelWord + `)?$`
)

// rangesOrCaller requires admin.cidrs in a file without admin.admitCaller.
var rangesOrCaller = map[string]any{
	"if":   map[string]any{"type": "object", "required": []string{"admitCaller"}},
	"else": needs("cidrs"),
}

// needs is the schema of a section that must have a list with at least one item.
func needs(key string) map[string]any {
	return map[string]any{"type": "object", "required": []string{key},
		"properties": map[string]any{key: map[string]any{"minItems": 1, "not": map[string]any{"type": "null"}}}}
}

func labels() map[string]any {
	return map[string]any{"propertyNames": map[string]any{"pattern": labelKey},
		"additionalProperties": map[string]any{"type": "string", "pattern": labelValue}}
}

func argumentNames() map[string]any {
	return map[string]any{"propertyNames": map[string]any{"pattern": flagName.String()}}
}

func databaseNames() map[string]any {
	return map[string]any{"type": "string", "pattern": databaseName.String(), "not": map[string]any{"enum": reservedDatabaseNames}}
}

// offer lets editors propose the known names, and accept others of their form.
func offer(known []string, form *regexp.Regexp) map[string]any {
	return map[string]any{"anyOf": []any{map[string]any{"enum": known}, map[string]any{"pattern": form.String()}}}
}

// zoneOffer is offer for an item of a list of zones.
func zoneOffer(known, refused []string) map[string]any {
	rule := offer(known, zoneForm)
	rule["type"] = "string"
	if refused != nil {
		rule["not"] = map[string]any{"enum": refused}
	}
	return rule
}

// typesOf is offer for the types of nodes. The form of Instance types has those of Elastic Metal, too.
func typesOf(role Role) map[string]any {
	var fit, unfit []string
	for _, t := range instanceTypes() {
		if _, why, _ := t.Unfit(role); why == "" {
			fit = append(fit, t.Name)
		} else {
			unfit = append(unfit, t.Name)
		}
	}
	out := offer(fit, instanceType)
	out["not"] = map[string]any{"enum": unfit}
	return out
}
