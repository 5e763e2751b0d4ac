package model

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path"
	"slices"
	"time"

	cosiapi "github.com/cosi-project/runtime/api/v1alpha1"
	"github.com/cosi-project/runtime/pkg/resource"
	"github.com/cosi-project/runtime/pkg/state"
	"github.com/cosi-project/runtime/pkg/state/impl/inmem"
	cosiserver "github.com/cosi-project/runtime/pkg/state/protobuf/server"
	pki "github.com/siderolabs/crypto/x509"
	"github.com/siderolabs/talos/pkg/machinery/api/common"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/resources/block"
	configres "github.com/siderolabs/talos/pkg/machinery/resources/config"
	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"bastide/internal/sim/hardware"
)

type machineState struct {
	hardware.Machine
	on     bool
	broken bool // its host has failed
	wanted bool // Scaleway has started it, and has not stopped it since
	since  time.Time
	boots  int
	config config.Provider // nil in maintenance

	kubeletSince time.Time // the boot, or the configuration if that came later

	certificate, apiCertificate *tls.Certificate
}

func (m machineState) address() netip.Addr { return m.NICs[0].Address.Addr() }

// node serves Talos's API. It stores a changed configuration at once, in every mode, and runs on as before.
type node struct {
	machine.UnimplementedMachineServiceServer
	machineState

	cluster   *Cluster
	listener  *bufconn.Listener
	server    *grpc.Server
	resources state.CoreState
	uploaded  []byte // a snapshot of etcd
}

func newNode(c *Cluster) *node {
	n := &node{cluster: c, listener: bufconn.Listen(bufferSize), resources: inmem.NewState()}
	n.server = grpc.NewServer(grpc.Creds(credentials.NewTLS(&tls.Config{GetConfigForClient: n.handshake})),
		grpc.UnaryInterceptor(n.intercept))
	machine.RegisterMachineServiceServer(n.server, n)
	cosiapi.RegisterStateServer(n.server, cosiserver.NewState(n.resources))
	go func() { _ = n.server.Serve(n.listener) }()
	return n
}

func (n *node) now() machineState {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	return n.machineState
}

func (n *node) intercept(
	ctx context.Context, in any, call *grpc.UnaryServerInfo, next grpc.UnaryHandler,
) (out any, err error) {
	method := path.Base(call.FullMethod)
	if !slices.Contains([]string{"Reset", "Bootstrap", "Reboot"}, method) {
		return next(ctx, in)
	}
	if killed := n.cluster.Change("/talos/"+n.now().Name+"/"+method, func() { out, err = next(ctx, in) }); killed != nil {
		return nil, killed
	}
	return out, err
}

func (n *node) handshake(*tls.ClientHelloInfo) (*tls.Config, error) {
	if own := n.now().certificate; own != nil {
		return &tls.Config{Certificates: []tls.Certificate{*own}, ClientAuth: tls.RequireAnyClientCert}, nil
	}
	authority, err := pki.NewSelfSignedCertificateAuthority()
	if err != nil {
		return nil, err
	}
	throwaway, err := sign(pki.NewCertificateAndKeyFromCertificateAuthority(authority),
		constants.MaintenanceServiceCommonName)
	if err != nil {
		return nil, err
	}
	return &tls.Config{Certificates: []tls.Certificate{*throwaway}}, nil
}

func sign(by *pki.PEMEncodedCertificateAndKey, name string, addresses ...string) (*tls.Certificate, error) {
	authority, err := pki.NewCertificateAuthorityFromCertificateAndKey(by)
	if err != nil {
		return nil, err
	}
	var ips []net.IP
	for _, address := range addresses {
		if ip := net.ParseIP(address); ip != nil {
			ips = append(ips, ip)
		}
	}
	pair, err := pki.NewKeyPair(authority, pki.CommonName(name), pki.IPAddresses(ips),
		pki.DNSNames([]string{"localhost"}),
		pki.NotAfter(time.Now().AddDate(5, 0, 0)), pki.ExtKeyUsage([]x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}))
	if err != nil {
		return nil, err
	}
	return pair.Certificate, nil
}

func (n *node) ApplyConfiguration(
	ctx context.Context, in *machine.ApplyConfigurationRequest,
) (*machine.ApplyConfigurationResponse, error) {
	answer := &machine.ApplyConfigurationResponse{Messages: []*machine.ApplyConfiguration{{Mode: in.Mode}}}
	given, err := configloader.NewFromBytes(in.Data)
	if err != nil || in.DryRun {
		return answer, err
	}
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	first := n.config == nil
	n.config = given
	changed := []resource.Resource{configres.NewMachineConfigWithID(given, configres.PersistentID),
		configres.NewMachineConfigWithID(given, configres.ActiveID)}
	if first {
		changed = append(changed, n.describe()...)
	}
	for _, r := range changed {
		err = errors.Join(err, n.publish(ctx, r))
	}

	n.kubeletSince = time.Now()
	if in.Mode == machine.ApplyConfigurationRequest_REBOOT {
		n.boot()
	}
	return answer, errors.Join(err, n.cluster.issueCertificates())
}

// publish creates a resource, or replaces the one with its ID.
func (n *node) publish(ctx context.Context, r resource.Resource) error {
	old, err := n.resources.Get(ctx, r.Metadata())
	if err != nil {
		return n.resources.Create(ctx, r)
	}

	r.Metadata().SetVersion(old.Metadata().Version())
	return n.resources.Update(ctx, r)
}

// boot starts the node, or restarts it. The caller holds the cluster's lock.
func (n *node) boot() {
	n.on = true
	n.boots++
	n.since = time.Now()
	n.kubeletSince = n.since
}

// halt stops the node, if it runs. The caller holds the cluster's lock.
func (n *node) halt() {
	if n.on {
		n.on = false
		n.since = time.Now()
	}
}

// issueCertificates does so for all configured nodes, once the control plane node is one of them.
func (c *Cluster) issueCertificates() (err error) {
	for _, issuer := range c.nodes {
		if issuer.config == nil || !issuer.config.Machine().Type().IsControlPlane() {
			continue
		}
		issuer.apiCertificate, err = sign(issuer.config.K8sAPIServerCAConfig().IssuingCA(), "kube-apiserver",
			issuer.address().String(), issuer.config.K8sClusterConfig().ClusterEndpoint().Hostname())
		for _, n := range c.nodes {
			if n.config != nil && err == nil {
				n.certificate, err = sign(issuer.config.Machine().Security().IssuingCA(), n.Name,
					append(n.config.Machine().Security().CertSANs(), n.address().String())...)
			}
		}
	}
	return err
}

// describe has the resources of a healthy node.
func (m machineState) describe() []resource.Resource {
	status := runtime.NewMachineStatus()
	status.TypedSpec().Stage = runtime.MachineStageRunning
	status.TypedSpec().Status.Ready = true
	ephemeral := block.NewVolumeStatus(block.NamespaceName, constants.EphemeralPartitionLabel)
	*ephemeral.TypedSpec() = block.VolumeStatusSpec{Type: block.VolumeTypeDirectory, Phase: block.VolumePhaseReady}
	ip := k8s.NewNodeIP(k8s.NamespaceName, k8s.KubeletID)
	ip.TypedSpec().Addresses = []netip.Addr{m.address()}
	pod := k8s.NewStaticPod(k8s.NamespaceName, k8s.APIServerID)
	pod.TypedSpec().Pod = object(`{"metadata": {"name": %q, "annotations": {%q: "1"}}}`,
		k8s.APIServerID, constants.AnnotationStaticPodConfigVersion).Object
	running := k8s.NewStaticPodStatus(k8s.NamespaceName, "kube-system/"+k8s.APIServerID+"-"+m.Name)
	running.TypedSpec().PodStatus = object(`{"conditions": [{"type": "Ready", "status": "True"}]}`).Object
	kubelet := k8s.NewKubeletSpec(k8s.NamespaceName, k8s.KubeletID)
	kubelet.TypedSpec().Image = m.config.K8sKubeletConfig().Image()
	return []resource.Resource{status, ephemeral, ip, pod, running, k8s.NewAPIServerConfig(k8s.APIServerConfigID),
		kubelet, k8s.NewKubeletConfig(k8s.NamespaceName, k8s.KubeletID)}
}

func (n *node) Reboot(context.Context, *machine.RebootRequest) (*machine.RebootResponse, error) {
	n.cluster.Reboot(n.now().Machine)
	return &machine.RebootResponse{}, nil
}

func (n *node) Version(context.Context, *emptypb.Empty) (*machine.VersionResponse, error) {
	version := &machine.VersionInfo{Tag: n.now().Volumes[0].Image.Version}
	return &machine.VersionResponse{Messages: []*machine.Version{{Version: version}}}, nil
}

// Mounts reports no volume, because the model has no pods.
func (n *node) Mounts(context.Context, *emptypb.Empty) (*machine.MountsResponse, error) {
	return &machine.MountsResponse{Messages: []*machine.Mounts{{}}}, nil
}

func (n *node) SystemStat(context.Context, *emptypb.Empty) (*machine.SystemStatResponse, error) {
	return &machine.SystemStatResponse{Messages: []*machine.SystemStat{{BootTime: uint64(n.now().since.Unix())}}}, nil
}

func (n *node) Read(in *machine.ReadRequest, stream machine.MachineService_ReadServer) error {
	if path.Base(in.Path) != "boot_id" {
		return fmt.Errorf("stat %s: no such file or directory", in.Path)
	}
	return stream.Send(&common.Data{Bytes: []byte(n.now().bootID())})
}

func (n *node) ServiceList(context.Context, *emptypb.Empty) (*machine.ServiceListResponse, error) {
	m := n.now()
	list := &machine.ServiceList{}
	add := func(id, state string, since time.Time) {
		list.Services = append(list.Services, &machine.ServiceInfo{Id: id, State: state,
			Health: &machine.ServiceHealth{Healthy: state == "Running"}, Events: &machine.ServiceEvents{
				Events: []*machine.ServiceEvent{{Msg: "Running pre state", State: state, Ts: timestamppb.New(since)}}}})
	}
	add("kubelet", "Running", m.kubeletSince)
	if m.apiCertificate != nil {
		add("etcd", map[bool]string{false: "Preparing", true: "Running"}[n.cluster.hasData()], m.since)
	}
	return &machine.ServiceListResponse{Messages: []*machine.ServiceList{list}}, nil
}
