// Package profile has the objects of the add-ons that need no chart.
package profile

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/netip"
	"text/template"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/estate"
	edgeingress "bastide/internal/estate/ingress"
	"bastide/internal/estate/rbac"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/plan/blueprint"
	"bastide/internal/vault"
	"bastide/internal/workload/spread"
)

//go:embed *.yaml
var files embed.FS

var manifests = template.Must(template.New("").Funcs(template.FuncMap{
	"json": toJSON[string],
	"spread": func(key, value string) (string, error) {
		return toJSON(spread.Rule(map[string]string{key: value}))
	},
	"leavesDeadNode": func() (string, error) { return toJSON(estate.LeavesDeadNode()) },
}).ParseFS(files, "*.yaml"))

func toJSON[T any](v T) (string, error) {
	text, err := json.Marshal(v)
	return string(text), err
}

// Facts are what the objects need and the file does not have. Without them, their places are
// marked.
type Facts struct {
	Network   string                // ID of the private network
	Servers   []Server              // of the nodes
	Addresses map[string]netip.Addr // by node
	Public    map[string]netip.Addr // of the servers of Elastic Metal, by node
	Database  netip.AddrPort        // of PostgreSQL
	Own       map[string]netip.Addr // by which each node reaches the others, also in a private estate
	Keys      map[string]Key        // by the name of the profile that uses it
	NoKeys    map[string]string     // why there is none, by the same name
	Pod       Pod                   // of the add-on maintain
	// EdgeAddress is the ID of the address for the edge's load balancer.
	EdgeAddress string
	// ClosedPaths are those that the edge refuses.
	ClosedPaths []edgeingress.ClosedPath
	// SnapshotKey is the public key that encrypts snapshots of etcd; empty without a secrets bundle.
	SnapshotKey string
	// Derived and Certificate give passwords and certificates from the secrets bundle; nil without
	// one.
	Derived     func(purpose string) vault.Secret
	Certificate func(program string, names ...string) (vault.Certificate, error)

	Spared []SparedNode // only in a restore
}

// Server is the Instance of a node.
type Server struct {
	Node, ID, Zone string
	Ephemeral      bool // it has a second volume of its own
}

// Key is an API key of Scaleway. That of Argo CD is a user and a password, or only an SSH key.
type Key struct{ Access, Secret vault.Secret }

// KeyObject is the Secret in which a profile has its key.
func KeyObject(e *estate.Estate, name string) *kube.Object {
	o := &kube.Object{}
	o.SetAPIVersion("v1")
	o.SetKind("Secret")
	o.SetNamespace("kube-system")
	o.SetName("scaleway-" + name)
	if name == estate.ArgoCDName {
		o.SetNamespace(name)
		o.SetName("repository")
	}
	if k := e.Addons.SecretsKey; name == estate.SecretsKeyName && k != nil {
		o.SetNamespace(k.Namespace)
		o.SetName(k.Name)
	}
	return o
}

// KeyOf reads the key in such a Secret.
func KeyOf(o *kube.Object) Key {
	data, _, _ := unstructured.NestedStringMap(o.Object, "data")
	value := func(name string) vault.Secret {
		text, _ := base64.StdEncoding.DecodeString(data[name]) // the API server has checked it
		return vault.NewSecret(string(text))
	}
	if _, api := data["SCW_ACCESS_KEY"]; !api {
		return Key{value("username"), vault.NewSecret(value("password").Reveal() + value("sshPrivateKey").Reveal())}
	}
	return Key{value("SCW_ACCESS_KEY"), value("SCW_SECRET_KEY")}
}

// values are what the manifests can use.
type values struct {
	Name, Project, Region, Zone, Network, Tag string
	AccessKey, SecretKey, KeyDigest           string
	Public                                    publicPorts
	Edge                                      edgeValues
	Local                                     localVolumes
	Deleted                                   deletedVolumes
	Replicas                                  int
	Prefix                                    string // of load balancers
	Servers                                   []Server
	Kubelets                                  []kubelet
	Bytes                                     string // see byteTable
	GitOps                                    *estate.GitOps
	SecretsKey                                *estate.SecretsKey
	Admin, Signature, Redis                   string // passwords of Argo CD
	GVisor, Kata                              extension
	Metal                                     bool // some nodes are no Instances
	PublicNodes                               bool
	RegionZones                               []string
	Bucket, SnapshotKey, Schedule             string // of snapshots of etcd
}

// AdminPassword is what the password of Argo CD's admin is derived for.
func AdminPassword(e *estate.Estate) string {
	return fmt.Sprintf("Argo CD's admin, version %d", e.GitOps.PasswordVersion)
}

// schedule is a period that divides a day, as cron writes it.
func schedule(every time.Duration) string {
	if every == 24*time.Hour {
		return "0 0 * * *"
	}
	return fmt.Sprintf("0 */%d * * *", int(every.Hours()))
}

// Objects gives the objects of a profile, or nothing for one that has a chart.
func Objects(e *estate.Estate, name string, f Facts) ([]*kube.Object, error) {
	if name == estate.TenantsName && e.Tenants != nil {
		return tenant.Objects(e, cmp.Or(f.Database, netip.AddrPortFrom(Nobody, 5432))) // a new database changes the plan, too
	}
	if name == estate.PeopleName { // without members there are none, and a chart can have that name
		return rbac.Objects(e)
	}
	if name == estate.LoginsName { // likewise
		return loginSecrets(e), nil
	}
	t := manifests.Lookup(name + ".yaml")
	if t == nil || name == estate.MaintainName || // see MaintainObjects
		name == estate.SecretsKeyName && e.Addons.SecretsKey == nil { // a chart can have that name
		return nil, nil
	}
	v := values{
		Name: e.Name, Project: e.Scaleway.Project, Region: e.Scaleway.Region, Zone: e.Scaleway.Zones[0], Network: f.Network,
		Tag: blueprint.TagEstate + e.Name, Replicas: min(2, e.ControlPlane.Count), Servers: f.servers(), GitOps: e.GitOps,
		SecretsKey: e.Addons.SecretsKey, PublicNodes: e.Public(), RegionZones: estate.RegionZones(e),
		GVisor: extensionOf(e, estate.GVisorExtension), Kata: extensionOf(e, estate.KataExtension),
		Metal: e.HasMetal(), Prefix: e.Addons.CloudController.Prefix, Deleted: deletedVolumesOf(e),
	}
	if f.Derived != nil && name == estate.ArgoCDName {
		v.Admin = vault.Bcrypt(f.Derived(AdminPassword(e)))
		v.Signature = f.Derived("signature of " + AdminPassword(e)).Reveal() // a new password ends all sessions
		v.Redis = f.Derived("Argo CD's Redis").Reveal()
	}
	var own []*kube.Object
	if name == estate.HostFirewallName {
		own = hostPolicies(e, f.Addresses)
		v.Public = publicPortsOf(e, f.Public)
	}
	if name == estate.EdgeName || name == estate.EdgeCertificatesName {
		v.Edge = edgeValuesOf(e, f)
	}
	if name == estate.KubeletCertificatesName {
		v.Kubelets = kubeletsOf(e, f)
		v.Bytes = byteTable()
	}
	if name == estate.LocalVolumesName {
		v.Local = localVolumesOf(e)
		if !e.HasLocalVolumes() { // a chart can have that name
			return nil, nil
		}
	}
	if e.Backup != nil {
		v.Bucket, v.SnapshotKey, v.Schedule = e.BucketName(), f.SnapshotKey, schedule(e.Backup.Etcd.Period())
	}
	if v.Network == "" {
		v.Network = "known-when-it-exists"
	}
	if k, known := f.Keys[name]; known {
		v.AccessKey, v.SecretKey = k.Access.Reveal(), k.Secret.Reveal()
		sum := sha256.Sum256([]byte(v.AccessKey + " " + v.SecretKey))
		v.KeyDigest = hex.EncodeToString(sum[:6])
	}
	var text bytes.Buffer
	if err := t.Execute(&text, v); err != nil {
		return nil, err
	}
	objects, err := decodeOnce(name, text.String())
	return append(own, objects...), err
}

// ServerList is the ConfigMap in which the storage driver finds the server of each node.
const ServerList = "scaleway-instances"
