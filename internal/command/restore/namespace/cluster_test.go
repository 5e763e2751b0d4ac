//go:build cluster || soak

package namespace

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/server/v3/embed"
	"k8s.io/client-go/transport"
	"sigs.k8s.io/yaml"

	"bastide/internal/kube"
	"bastide/internal/sim/bound"
	"bastide/internal/sim/program"
	"bastide/internal/talos/snapshot"
)

func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		succeed(t, err)
		return value
	}
}

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// cluster is a real etcd, API server and controller manager, without nodes.
type cluster struct {
	etcd      *embed.Etcd
	keys      snapshot.Keys
	address   string
	transport http.RoundTripper
	api       *kube.Client
	alive     context.Context // ends when one of the programs does
}

func startCluster(t *testing.T) *cluster {
	dir := t.TempDir()
	token := rand.Text()
	config := embed.NewConfig()
	config.Dir = filepath.Join(dir, "etcd")
	config.LogLevel = "fatal"
	config.UnsafeNoFsync = true
	free := []url.URL{{Scheme: "http", Host: "127.0.0.1:0"}}
	config.ListenClientUrls, config.ListenPeerUrls = free, free
	c := &cluster{etcd: must(embed.StartEtcd(config))(t), keys: snapshot.Keys{Secretbox: bytes.Repeat([]byte{7}, 32)}, alive: t.Context()}
	t.Cleanup(c.etcd.Close)
	listener := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	c.address = "https://" + listener.Addr().String()
	c.transport = transport.NewBearerAuthRoundTripper(token,
		&http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, ForceAttemptHTTP2: true}) // it makes its own certificate
	c.api = must(kube.New(c.address, c.transport, time.Hour))(t)
	key := must(x509.MarshalECPrivateKey(must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t)))(t)
	for name, content := range map[string]string{
		"key":    string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: key})),
		"tokens": token + ",admin,1,system:masters\n",
		"encryption": "apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\nresources: [{resources: [secrets], " +
			"providers: [{secretbox: {keys: [{name: key2, secret: " + base64.StdEncoding.EncodeToString(c.keys.Secretbox) + "}]}}]}]",
		"kubeconfig": "current-context: c\ncontexts: [{name: c, context: {cluster: c, user: c}}]\n" +
			"users: [{name: c, user: {token: " + token + "}}]\n" +
			"clusters: [{name: c, cluster: {insecure-skip-tls-verify: true, server: '" + c.address + "'}}]",
	} {
		succeed(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	succeed(t, listener.Close())
	c.start(t, dir, "kube-apiserver", "--etcd-servers=http://"+c.etcd.Clients[0].Addr().String(), "--cert-dir=.", "--token-auth-file=tokens",
		"--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--secure-port="+must(url.Parse(c.address))(t).Port(),
		"--service-account-key-file=key", "--service-account-signing-key-file=key", "--service-account-issuer=test",
		"--endpoint-reconciler-type=none", "--enable-priority-and-fairness=false", "--encryption-provider-config=encryption")
	s := space{cluster: c, t: t}
	s.until(func() bool { _, err := c.api.Text(t.Context(), "/readyz"); return err == nil })
	s.define("example.org") // the garbage collector finds a later kind only after half a minute
	c.start(t, dir, "kube-controller-manager", "--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0",
		"--service-account-private-key-file=key", "--kube-api-qps=1000", "--kube-api-burst=1000", "--controllers=namespace,garbagecollector,"+
			"serviceaccount,serviceaccount-token,persistentvolume-binder,pvc-protection,pv-protection,"+
			"statefulset,deployment,replicaset,job,endpoint,endpointslice,resourcequota")
	return c
}

func (c *cluster) start(t *testing.T, dir, name string, flags ...string) {
	var log bytes.Buffer
	cmd := exec.CommandContext(t.Context(), program.Need(t, name), flags...)
	cmd.Dir, cmd.Stderr = dir, &log
	succeed(t, bound.Start(cmd))
	alive, end := context.WithCancelCause(c.alive)
	c.alive = alive
	ended := make(chan struct{})
	go func() {
		err := cmd.Wait()
		end(fmt.Errorf("%s has ended: %w\n%s", name, err, log.Bytes()[max(0, log.Len()-2000):]))
		close(ended)
	}()
	t.Cleanup(func() { <-ended })
}

func (c *cluster) snapshot(t *testing.T) *os.File {
	f := must(os.Create(filepath.Join(t.TempDir(), "snapshot")))(t)
	t.Cleanup(func() { succeed(t, f.Close()) })
	database := c.etcd.Server.Backend().Snapshot()
	_, err := database.WriteTo(f)
	succeed(t, errors.Join(err, database.Close()))
	return f
}

// space is one namespace of the cluster in one test. Its methods name objects like "apps/v1 Deployment web".
type space struct {
	*cluster
	t    *testing.T
	name string
}

func (s space) until(done func() bool) {
	s.t.Helper()
	for !done() {
		select {
		case <-s.alive.Done():
			s.t.Fatal(context.Cause(s.alive))
		case <-time.After(30 * time.Millisecond):
		}
	}
}

func (s space) object(name string) *kube.Object {
	words := strings.Fields(name)
	return reference(words[0], words[1], s.name, words[2])
}

func (s space) find(name string) *kube.Object {
	s.t.Helper()
	return must(s.api.Find(s.t.Context(), s.object(name)))(s.t)
}

func (s space) get(name string) *kube.Object {
	s.t.Helper()
	o := s.find(name)
	if o == nil {
		s.t.Fatalf("%s is missing", name)
	}
	return o
}

func (s space) json(name string) string {
	s.t.Helper()
	return string(must(s.get(name).MarshalJSON())(s.t))
}

func (s space) lacks(name string) {
	s.t.Helper()
	if s.find(name) != nil {
		s.t.Errorf("%s exists", name)
	}
}

func (s space) await(name, words string) {
	s.t.Helper()
	s.until(func() bool { return strings.Contains(s.json(name), words) })
}

func (s space) awaitGone(name string) { s.until(func() bool { return s.find(name) == nil }) }

func (s space) remove(name string) {
	s.t.Helper()
	succeed(s.t, s.api.Remove(s.t.Context(), s.object(name)))
}

// tryApply applies manifests on the server, without force. NAME stands for the namespace.
func (s space) tryApply(how kube.Applying, manifests string) error {
	for doc := range strings.SplitSeq(strings.ReplaceAll(manifests, "NAME", s.name), "\n---\n") {
		o := &kube.Object{}
		succeed(s.t, yaml.Unmarshal([]byte(doc), o))
		o.SetNamespace(s.name)
		if _, err := s.api.Apply(s.t.Context(), o, how); err != nil {
			return err
		}
	}
	return nil
}

func (s space) apply(manager, manifests string) {
	s.t.Helper()
	succeed(s.t, s.tryApply(kube.Applying{As: manager}, manifests))
}

func (s space) edit(name, patch string) {
	s.t.Helper()
	uri := must(s.api.URI(s.t.Context(), s.object(name)))(s.t)
	succeed(s.t, s.api.PatchAs(s.t.Context(), "editor", uri, json.RawMessage(must(yaml.YAMLToJSON([]byte(patch)))(s.t))))
}

func (s space) own(owner, dependent string) {
	o := s.get(owner)
	s.edit(dependent, fmt.Sprintf("metadata: {ownerReferences: [{apiVersion: %s, kind: %s, name: %s, uid: %s}]}",
		o.GetAPIVersion(), o.GetKind(), o.GetName(), o.GetUID()))
}

// define adds the kind Ledger to a group.
func (s space) define(group string) {
	s.apply("helm", `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: ledgers.`+group+`},
		spec: {group: `+group+`, scope: Namespaced, names: {kind: Ledger, plural: ledgers}, versions: [{name: v1, served: true, storage: true,
		schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`)
	s.until(func() bool { _, err := s.api.URI(s.t.Context(), s.object(group+"/v1 Ledger any")); return err == nil })
}

// says wants each of some words in a text, and none of those that begin with "!".
func (s space) says(text string, words ...string) {
	s.t.Helper()
	for _, w := range words {
		if without, not := strings.CutPrefix(w, "!"); strings.Contains(text, without) == not {
			s.t.Errorf("want %q in\n%s", w, text)
		}
	}
}
