//go:build cluster || soak

package namespace

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/talos/snapshot"
)

func TestANamespaceComesBack(t *testing.T) {
	c := startCluster(t)
	shop := space{c, t, "shop"}
	shop.fillShop()
	space{c, t, "original"}.fill()
	oldToken := object.Text(shop.get("v1 Secret token"), "data", "token")
	f := c.snapshot(t)
	content := must(Read(f, c.keys, "tuesday", "shop"))(t)
	original := must(Read(f, c.keys, "tuesday", "original"))(t)
	t.Run("YAML", func(t *testing.T) { space{c, t, "shop"}.bench(content).masksSecrets() })
	t.Run("another key", func(t *testing.T) { space{c, t, "shop"}.namesWhatItCannotDecrypt(f) })

	shop.edit(orders, "metadata: {finalizers: [example.org/hold]}")
	shop.remove("v1 Namespace shop") // the other tests run meanwhile
	early := shop.bench(content)
	early.ends(early.try(), outcome.Refused, "still being deleted", "wait --for=delete")
	if must(Read(c.snapshot(t), c.keys, "later", "shop"))(t) != nil || must(Read(f, c.keys, "tuesday", "sho"))(t) != nil {
		t.Error("a snapshot has a namespace that was being deleted, or never existed")
	}
	shop.edit(orders, "metadata: {finalizers: null}")

	clean := space{c, t, "clean"}.deleted(original)
	clean.restore("Objects:5 Volumes:2")
	cases := troubles()
	for _, change := range clean.changes {
		for _, when := range []string{"before ", "after "} {
			cases["killed "+when+strings.ReplaceAll(change, "/", " ")] = func(b *bench) { b.continuesAfterKill(when + change) }
		}
	}
	clean.isWhole()
	var running sync.WaitGroup // they mostly wait, so more run at once than there are processors
	places := make(chan struct{}, 6)
	n := 0
	for name, test := range cases {
		n++
		namespace := fmt.Sprint("case", n)
		places <- struct{}{}
		running.Go(func() {
			defer func() { <-places }()
			t.Run(name, func(t *testing.T) { test(space{c, t, namespace}.deleted(original)) })
		})
	}
	running.Wait()
	t.Run("claims", c.swapsClaims)
	t.Run("git", func(t *testing.T) { c.outlastsGit(t, original) })
	t.Run("goes on", c.goesOn)
	t.Run("many kinds", func(t *testing.T) { space{c, t, "shop"}.bench(content).restoresShop(oldToken) })
	t.Run("deleted volumes", c.keepsDeletedVolumes) // last, because its policy holds for the whole cluster
}

func (b *bench) kill(at string) {
	b.t.Helper()
	b.killAt = at
	if err := b.try(); err == nil || !b.killed {
		b.t.Fatalf("the run was not killed: %v after %q", err, b.changes)
	}
	b.killAt = ""
}

func (b *bench) continuesAfterKill(at string) {
	b.kill(at)
	from := must(Unfinished(b.alive, b.api, b.name))(b.t).Snapshot
	if len(b.changes) > 0 && from != "tuesday" && !must(b.look())(b.t).whole() {
		b.t.Errorf("the next run would continue from %q", from)
	}
	if b.find(ledger) == nil {
		b.says(b.plan(), "!these already exist")
		b.restore("Volumes:2")
	} else {
		b.restore()
	}
	b.isWhole()
}

const bindings = "rbac.authorization.k8s.io/v1 RoleBinding "

func (s space) fillShop() {
	s.fill()
	s.apply("helm", s.file("shop.yaml"))
	s.apply(kube.Manager, `{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: members},
		roleRef: {kind: ClusterRole, name: edit}, subjects: [{kind: User, name: leaver}]}`)
	s.apply(kube.Manager, "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: fence}, spec: {policyTypes: [Ingress]}}")
	s.own(ledger, "v1 ServiceAccount robot")
	s.own("batch/v1 Job finished", "v1 ConfigMap result")
	s.await("batch/v1 Job finished", `"Complete"`)
	s.await("batch/v1 Job running", `"active":1`)
	s.await("apps/v1 Deployment web", `"updatedReplicas":1`)
	s.await("v1 Secret token", `"token":`)
}

func (b *bench) masksSecrets() {
	const encoded = "b3BlbiBzZXNhbWU="
	masked := must(b.Content.YAML(false))(b.t)
	shown := must(b.Content.YAML(true))(b.t)
	b.says(masked, "1 2 3", "password: '***", "!sesame", "!"+encoded, "!uid:", "!managedFields", "!original")
	b.says(shown, encoded)
	var secrets []string
	for doc := range strings.SplitSeq(masked, "\n---\n") {
		if strings.Contains(doc, "password") {
			secrets = append(secrets, doc)
		}
	}
	b.says(fmt.Sprint(b.tryApply(kube.Applying{Try: true, Force: true}, secrets[0])), "base64")
}

func (s space) namesWhatItCannotDecrypt(f *os.File) {
	keys := snapshot.Keys{Secretbox: make([]byte, 32)}
	b := s.bench(must(Read(f, keys, "tuesday", s.name))(s.t))
	b.ends(b.try(), outcome.Refused, "secrets/shop/orders: no key")
	keys.Retired = []snapshot.Keys{s.keys}
	s.bench(must(Read(f, keys, "tuesday", s.name))(s.t)).restore("Unchanged:true")
}

func (b *bench) restoresShop(oldToken string) {
	b.awaitGone("v1 Namespace shop")
	b.remove("v1 PersistentVolume shop-data") // as the driver does
	b.awaitGone("v1 PersistentVolume shop-data")
	space{b.cluster, b.t, "default"}.apply("helm",
		"{apiVersion: v1, kind: Service, metadata: {name: other}, spec: {type: NodePort, ports: [{port: 80, nodePort: 30001}]}}")
	b.says(b.plan(), "no release runs them again: Job finished", "run again: Job running", "current file: RoleBinding members", "Pod: single (",
		"data: a new volume of 2 GB from the copy of the point monday", "kept: gets its retained volume", "!ReplicaSet", "!Endpoint", "!Event", "!1 lost")
	b.restore("Volumes:2", "Refused:[]", "NewPorts:[taken]")
	b.createdInOrder("persistentvolumeclaims+", "secrets", "resourcequotas", "pods")
	b.createdInOrder("networkpolicies", "deployments")
	b.isWhole()

	b.says(b.json("batch/v1 Job finished"), `"Complete"`, `"suspend":false`, `!"active"`)
	b.lacks(bindings + "members")
	b.get(bindings + "robot")
	b.says(b.json("v1 Secret orders"), "b3BlbiBzZXNhbWU=")
	b.says(b.json("v1 Service headless"), `"clusterIP":"None"`)
	b.says(b.json("v1 Service free"), `"nodePort":30002`, "stays")
	b.says(b.json("v1 Service taken"), `!"nodePort":30001`)
	b.says(b.json("v1 ServiceAccount robot"), string(b.get(ledger).GetUID()), "!"+ownerlessAnnotation)
	b.await("batch/v1 Job running", `"active":1`)
	b.await("apps/v1 Deployment web", `"updatedReplicas":1`)
	b.await("v1 Secret token", `"token":`)
	b.says(b.json("v1 Secret token"), "!"+oldToken, string(b.get("v1 ServiceAccount robot").GetUID()))

	// The old manager changes its fields without a conflict, and removes those that it no longer has.
	next := strings.NewReplacer("1 2 3", "4 5 6", "web:1", "web:2", "30001", "30003", "name: registry", "name: mirror", ", labels: {team: red}", "")
	b.apply("helm", next.Replace(b.file("small.yaml")+"---\n"+b.file("shop.yaml")))
	b.says(b.json("v1 Namespace shop"), "!team")

	// The garbage collector has spared the dependents so far, and takes them with their new owner.
	b.says(b.json(dataClaim), "!deletionTimestamp")
	if !b.t.Failed() {
		b.remove(ledger)
		b.awaitGone(dataClaim)
		b.awaitGone("v1 ServiceAccount robot")
	}
	b.says(b.json("v1 ConfigMap result"), string(b.get("batch/v1 Job finished").GetUID()))
}

func (b *bench) createdInOrder(resources ...string) {
	b.t.Helper()
	last := -1
	for _, resource := range resources {
		at := slices.IndexFunc(b.changes, func(c string) bool { return strings.HasSuffix(c, "/"+resource) })
		if at <= last {
			b.t.Errorf("%s are missing or too early in %q", resource, b.changes)
		}
		last = at
	}
}
