package node

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	stdx509 "crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cosi-project/runtime/pkg/safe"
	k8sres "github.com/siderolabs/talos/pkg/machinery/resources/k8s"
	certs "k8s.io/api/certificates/v1"
	coordination "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/sim/kube"
)

// kubelet joins the node to its cluster and reports its status. It runs only bastide's own pod, and
// reports any other pod of the node as running after a while.
type kubelet struct {
	node *node
	wake chan struct{}

	// Used only by one run of the service: when it last sent the node's status, the lease as it
	// last renewed it, and whether it has registered the node. It does that once.
	told       time.Time
	lease      *coordination.Lease
	registered bool

	again chan struct{} // some pods could not start: try them now
	soon  atomic.Bool   // see tryAgain

	running sync.Map // the keys of containers, for other goroutines

	// Used only by runPods: what ends the containers of a pod.
	containers map[types.UID]context.CancelFunc
	pulls      imagePulls
	admitted   admittedPods

	workers   podWorkers
	hadClaims atomic.Bool // see noteClaims

	shuttingDown atomic.Bool

	mu      sync.Mutex
	end     context.CancelFunc // ends the present life
	spec    string             // what it was started with; see present
	have    *kube.Client       // with the node's own identity
	cni     bool               // a network plug-in has been started on the node
	podCIDR string
	dns     types.UID // a pod of CoreDNS that runs here
	joined  time.Time // when an API server first answered, until Talos asks for the pods
	heard   time.Time // when an API server last answered
	mute    bool      // it waits for its serving certificate, and shows nobody its pods before
}

func newKubelet(n *node) *kubelet {
	return &kubelet{node: n, wake: make(chan struct{}, 1), again: make(chan struct{}, 1),
		pulls: imagePulls{}, containers: map[types.UID]context.CancelFunc{}}
}

// poke makes the kubelet read its configuration now. Talos restarts it if its image, a
// flag, its own configuration or the accepted authorities have changed.
func (k *kubelet) poke() {
	k.mu.Lock()
	stale := k.end != nil && k.spec != k.present()
	k.mu.Unlock()
	if stale {
		k.restart()
	}
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// present identifies what Talos restarts the kubelet for.
func (k *kubelet) present() string {
	return digest(k.specification().Metadata().Version().String(), k.node.config().K8sAPIServerCAConfig().AcceptedCAs())
}

// restart restarts the service.
func (k *kubelet) restart() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.end != nil {
		k.end()
	}
}

// run restarts the service until the boot ends.
func (k *kubelet) run() {
	n := k.node
	for n.ctx.Err() == nil {
		life, end := context.WithCancel(n.ctx)
		k.mu.Lock()
		k.end, k.spec = end, k.present()
		k.mu.Unlock()
		k.live(life)
		end()
		n.publishStaticPods()
	}
}

// mayTell says whether the kubelet reports its pods to Talos. An API server has to allow
// that, and the kubelet remembers it for some time.
func (k *kubelet) mayTell() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return !k.mute && time.Since(k.heard) < k.node.farm.opt.Clock.Scale(authorizedTime)
}

func (k *kubelet) runs() bool { return k.node.services.up("kubelet") }

// specification is the resource with which Talos starts the kubelet.
func (k *kubelet) specification() *k8sres.KubeletSpec {
	r, err := safe.StateGetByID[*k8sres.KubeletSpec](context.Background(), k.node.resources, k8sres.KubeletID)
	if err != nil { // none while the node has no address for it
		r = k8sres.NewKubeletSpec(k8sres.NamespaceName, k8sres.KubeletID)
		r.TypedSpec().Image = k.node.config().K8sKubeletConfig().Image()
	}
	return r
}

// live runs the service until it is stopped. A failure before it runs is final. Later
// failures lead to another try.
func (k *kubelet) live(ctx context.Context) {
	n := k.node
	n.services.begin("kubelet")
	if !n.awaitTime(ctx) {
		return
	}
	n.services.set("kubelet", statePreparing, "Running pre state")
	if err := n.pull(ctx, k.specification().TypedSpec().Image); err != nil {
		if ctx.Err() == nil {
			n.services.set("kubelet", stateFailed, "Failed to run pre stage: "+err.Error())
			<-ctx.Done()
		}
		return
	}
	n.services.set("kubelet", statePreparing, "Creating service runner")
	for ctx.Err() == nil {
		n.services.run("kubelet", n.services.nextPID())
		k.noteUncheckedFlags()
		complaint := k.complaint()
		if n.live().BrokenVersion == n.version() {
			complaint = `"command failed" err="failed to run Kubelet: validate service connection: no answer from the container runtime"`
		}
		if complaint == "" {
			k.work(ctx)
			break
		}
		n.logOf("kubelet").add(complaint)
		n.services.crash("kubelet", fmt.Sprintf("task %q failed: exit code 1 (last log %q)", "kubelet", complaint))
		_ = n.pause(ctx, serviceRestart)
	}
	if n.ctx.Err() == nil {
		n.services.stop("kubelet")
	}
}

// work joins the node to its cluster, once, and reports its status.
func (k *kubelet) work(ctx context.Context) {
	n := k.node
	k.registered = false
	k.mu.Lock()
	k.heard, k.mute = time.Time{}, k.signed()
	k.mu.Unlock()
	if n.delay(ctx, kubeletCheckDelay) != nil {
		return
	}
	n.services.health("kubelet", "")
	if !n.untilDone(ctx, serviceRestart, "kubelet", k.join) {
		return
	}
	var pods sync.WaitGroup
	defer pods.Wait()
	pods.Go(func() { k.runPods(ctx) })
	pods.Go(func() { n.runOtherDrivers(ctx) })
	if k.signed() {
		pods.Go(func() { n.untilDone(ctx, serviceRestart, "kubelet", k.serve) })
	}
	keepReporting(ctx, k)
}

// client returns a client with the node's identity, or an error before it has one.
func (k *kubelet) client() (*kube.Client, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.have == nil {
		return nil, errors.New("kubelet client config is not ready yet")
	}
	return k.have, nil
}

func (k *kubelet) certFile() string { return k.node.varPath("kubelet-client.pem") }

// join returns the node's identity: the one on its disk, or a new one for the bootstrap
// token.
func (k *kubelet) join(ctx context.Context) error {
	pair, err := os.ReadFile(k.certFile())
	if err != nil || !k.usable(pair) {
		if pair, err = k.bootstrap(ctx); err != nil {
			return fmt.Errorf("failed to run Kubelet: %w", err)
		}
		if err := os.WriteFile(k.certFile(), pair, 0o600); err != nil {
			return err
		}
	}
	conf := k.node.kubeConfig(k.node.ownDial)
	conf.CertData, conf.KeyData = pair, pair
	conf.UserAgent = "kubelet/" + imageTag(k.node.config().K8sKubeletConfig().Image())
	c, err := kube.New(conf)
	if err != nil {
		return err
	}
	k.mu.Lock()
	k.have = c
	k.mu.Unlock()
	return nil
}

// usable says whether a stored identity is this node's, is not expired, and comes from the
// cluster's current authority.
func (k *kubelet) usable(pair []byte) bool {
	block, _ := pem.Decode(pair)
	if block == nil {
		return false
	}
	c, err := stdx509.ParseCertificate(block.Bytes)
	if err != nil || c.Subject.CommonName != "system:node:"+k.node.hostname() {
		return false
	}
	pool := stdx509.NewCertPool()
	pool.AppendCertsFromPEM(k.node.kubeConfig(nil).CAData)
	_, err = c.Verify(stdx509.VerifyOptions{Roots: pool, KeyUsages: []stdx509.ExtKeyUsage{stdx509.ExtKeyUsageClientAuth}})
	return err == nil
}

// bootstrap gets a client certificate with the bootstrap token.
func (k *kubelet) bootstrap(ctx context.Context) ([]byte, error) {
	n := k.node
	token := n.config().Cluster().Token()
	conf := n.kubeConfig(n.ownDial)
	conf.BearerToken = token.ID() + "." + token.Secret()
	c, err := kube.New(conf)
	if err != nil {
		return nil, err
	}
	return k.request(ctx, c, certs.KubeAPIServerClientKubeletSignerName, stdx509.CertificateRequest{}, certs.UsageClientAuth)
}

// signed says whether the cluster signs the certificate with which the kubelet serves.
func (k *kubelet) signed() bool {
	return slices.Contains(k.specification().TypedSpec().Args, "--rotate-server-certificates=true")
}

// serve requests the serving certificate, and waits until the request is approved.
func (k *kubelet) serve(ctx context.Context) error {
	n := k.node
	file := n.varPath("kubelet-server.pem")
	if _, err := os.Stat(file); err != nil {
		c, err := k.client()
		if err != nil {
			return err
		}
		names, err := k.certificateNames(ctx, c)
		if err != nil {
			return err
		}
		pair, err := k.request(ctx, c, certs.KubeletServingSignerName, names, certs.UsageServerAuth)
		if err != nil {
			return err
		}
		if err := os.WriteFile(file, pair, 0o600); err != nil {
			return err
		}
	}
	k.mu.Lock()
	k.mute = false
	k.mu.Unlock()
	n.showPods()
	return nil
}

// request asks the cluster for a certificate of the node, and waits for it.
func (k *kubelet) request(ctx context.Context, c *kube.Client, signer string, names stdx509.CertificateRequest, usage certs.KeyUsage) ([]byte, error) {
	n := k.node
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	names.Subject = pkix.Name{CommonName: "system:node:" + n.hostname(), Organization: []string{"system:nodes"}}
	der, err := stdx509.CreateCertificateRequest(rand.Reader, &names, key)
	if err != nil {
		return nil, err
	}
	csrs := c.SigningRequests()
	csr, err := csrs.Create(ctx, &certs.CertificateSigningRequest{
		ObjectMeta: metav1.ObjectMeta{GenerateName: "node-csr-"},
		Spec: certs.CertificateSigningRequestSpec{
			Request: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der}), SignerName: signer,
			Usages: []certs.KeyUsage{certs.UsageDigitalSignature, usage},
		},
	})
	if err != nil {
		return nil, fmt.Errorf("cannot create certificate signing request: %w", err)
	}
	for len(csr.Status.Certificate) == 0 {
		if err := n.pause(ctx, time.Second); err != nil {
			return nil, fmt.Errorf("waiting for certificate signing request %s: %w", csr.Name, err)
		}
		if csr, err = csrs.Get(ctx, csr.Name); err != nil {
			return nil, err
		}
	}
	keyDER, err := stdx509.MarshalECPrivateKey(key)
	if err != nil {
		return nil, err
	}
	return append(csr.Status.Certificate, pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: keyDER})...), nil
}

// renewLease shows that the node is alive. Like the real kubelet, it reads the lease only
// if the one that it knows is out of date.
func (k *kubelet) renewLease(ctx context.Context, c *kube.Client) error {
	name := k.node.hostname()
	leases := c.Leases("kube-node-lease")
	now := metav1.NowMicro()
	seconds := int32(leaseDuration / time.Second)
	spec := coordination.LeaseSpec{HolderIdentity: &name, LeaseDurationSeconds: &seconds, RenewTime: &now}
	renew := func(lease *coordination.Lease) error {
		lease.Spec = spec
		renewed, err := leases.Update(ctx, lease)
		if k.lease = renewed; err != nil {
			k.lease = nil
		}
		return err
	}
	if k.lease != nil && renew(k.lease) == nil {
		return nil
	}
	lease, err := leases.Get(ctx, name)
	if isNotFound(err) {
		_, err = leases.Create(ctx, &coordination.Lease{ObjectMeta: metaOf("kube-node-lease", name), Spec: spec})
		return err
	}
	if err != nil {
		return err
	}
	return renew(lease)
}
