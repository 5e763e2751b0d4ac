package e2e

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	cosi "github.com/cosi-project/runtime/api/v1alpha1"
	"github.com/cosi-project/runtime/pkg/resource/meta"
	"github.com/siderolabs/talos/pkg/machinery/api/common"
	"github.com/siderolabs/talos/pkg/machinery/api/inspect"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/api/storage"
	"google.golang.org/grpc"
	grpccredentials "google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"
)

// The methods of MachineService, by how questionsFor treats them. It fails for a method that is in no list.
var (
	plainMethods = strings.Fields(`CPUFreqStats CPUInfo DiskStats Dmesg EtcdMemberList EtcdSnapshot EtcdAlarmList EtcdStatus Hostname
		Kubeconfig LoadAvg LogsContainers Memory Mounts NetworkDeviceStats Processes ServiceList SystemStat Version Netstat ImageList`)
	methodsWithArguments = strings.Fields(`Containers Stats Logs List Read Copy DiskUsage Events PacketCapture GenerateClientConfiguration`)
	changingMethods      = strings.Fields(`ApplyConfiguration Bootstrap EtcdRemoveMemberByID EtcdLeaveCluster EtcdForfeitLeadership
		EtcdRecover EtcdAlarmDisarm EtcdDefragment EtcdDowngradeValidate EtcdDowngradeEnable EtcdDowngradeCancel Reboot Restart Rollback
		Reset ServiceRestart ServiceStart ServiceStop Shutdown Upgrade MetaWrite MetaDelete ImagePull`)
)

// searchedFolders have a node's settings, keys and logs. The others have programs and images.
var searchedFolders = []string{"/etc", "/system/config", "/system/secrets", "/system/state", "/var/log", "/var/lib/etcd", "/var/lib/kubelet"}

// question is one call that only reads.
type question struct {
	name    string
	method  string
	request proto.Message
	endless bool // the node keeps the stream open, so the answer is what comes in some seconds
}

func ofMachine(method, about string, request proto.Message) question {
	return question{name: strings.TrimSpace(method + " " + about), method: "/machine.MachineService/" + method, request: request}
}

func ofResources(namespace, kind string) question {
	return question{name: "get " + kind + " in " + namespace, method: cosi.State_List_FullMethodName,
		request: &cosi.ListRequest{Namespace: namespace, Type: kind, Options: &cosi.ListOptions{}}}
}

// dialTalos trusts any node, and shows the certificate also if the node does not ask for its authority.
func dialTalos(node string, certificate tls.Certificate) (*grpc.ClientConn, error) {
	secure := &tls.Config{InsecureSkipVerify: true,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &certificate, nil }}
	return grpc.NewClient("passthrough:///"+node+":50000", grpc.WithTransportCredentials(grpccredentials.NewTLS(secure)),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(64<<20)))
}

// answersTo returns the messages of an answer, also those that came before an error.
func answersTo[T any, M interface {
	*T
	proto.Message
}](conn *grpc.ClientConn, q question) (all []M, err error) {
	// A caller can name a role. The node must believe only the certificate.
	ctx := metadata.AppendToOutgoingContext(context.Background(), "talos-role", "os:admin")
	if q.endless {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, 3*time.Second)
		defer cancel()
	}
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, q.method)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(stream.SendMsg(q.request), stream.CloseSend()); err != nil {
		return nil, err
	}
	for {
		message := M(new(T))
		switch err := stream.RecvMsg(message); {
		case errors.Is(err, io.EOF):
			return all, nil
		case err != nil:
			return all, fmt.Errorf("%s: %w", q.name, err)
		}
		all = append(all, message)
	}
}

// wholeAnswer has the bytes of all messages. Of files, logs and archives it has the content, so that no secret is cut in
// two. It is empty if the node refuses.
func (q question) wholeAnswer(conn *grpc.ClientConn) (text []byte) {
	inParts := []string{"Read", "Copy", "Logs", "Dmesg", "Kubeconfig", "EtcdSnapshot", "PacketCapture"}
	if slices.Contains(inParts, strings.TrimPrefix(q.method, "/machine.MachineService/")) {
		parts, _ := answersTo[common.Data](conn, q)
		for _, part := range parts {
			text = append(text, part.GetBytes()...)
		}
		return text
	}
	messages, _ := answersTo[emptypb.Empty](conn, q)
	for _, message := range messages {
		text = append(text, message.ProtoReflect().GetUnknown()...)
	}
	return text
}

// questionsFor asks a node as the admin which resources, logs and files it has.
func questionsFor(node string, admin tls.Certificate) ([]question, error) {
	conn, err := dialTalos(node, admin)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }()
	var all []question
	for _, find := range []func(*grpc.ClientConn) ([]question, error){methodQuestions, resourceQuestions, logQuestions, fileQuestions} {
		some, err := find(conn)
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	return all, nil
}

func methodQuestions(*grpc.ClientConn) ([]question, error) {
	known := slices.Concat(plainMethods, methodsWithArguments, changingMethods)
	methods := machine.File_machine_machine_proto.Services().ByName("MachineService").Methods()
	for i := range methods.Len() {
		if name := string(methods.Get(i).Name()); !slices.Contains(known, name) {
			return nil, fmt.Errorf("the method %s of Talos is new; add it to one of the lists", name)
		}
	}
	events := ofMachine("Events", "", &machine.EventsRequest{TailEvents: -1})
	packets := ofMachine("PacketCapture", "", &machine.PacketCaptureRequest{Interface: "lo", SnapLen: 4096})
	events.endless, packets.endless = true, true
	all := []question{events, packets,
		ofMachine("GenerateClientConfiguration", "",
			&machine.GenerateClientConfigurationRequest{Roles: []string{"os:admin"}, CrtTtl: durationpb.New(time.Minute)}),
		{name: "Disks", method: storage.StorageService_Disks_FullMethodName, request: &emptypb.Empty{}},
		{name: "controllers", method: inspect.InspectService_ControllerRuntimeDependencies_FullMethodName, request: &emptypb.Empty{}},
	}
	for _, method := range plainMethods {
		all = append(all, ofMachine(method, "", &emptypb.Empty{}))
	}
	return all, nil
}

// resourceQuestions are those of each type in each namespace that has some.
func resourceQuestions(conn *grpc.ClientConn) (all []question, err error) {
	namespaces, err := answersTo[cosi.ListResponse](conn, ofResources(meta.NamespaceName, meta.NamespaceType))
	if err != nil {
		return nil, err
	}
	definitions, err := answersTo[cosi.ListResponse](conn, ofResources(meta.NamespaceName, meta.ResourceDefinitionType))
	if err != nil {
		return nil, err
	}
	for _, definition := range definitions {
		var spec cosi.ResourceDefinitionSpec
		if err := proto.Unmarshal(definition.GetResource().GetSpec().GetProtoSpec(), &spec); err != nil {
			return nil, err
		}
		for _, namespace := range namespaces {
			q := ofResources(namespace.GetResource().GetMetadata().GetId(), spec.GetResourceType())
			if len(q.wholeAnswer(conn)) > 0 {
				all = append(all, q)
			}
		}
	}
	return all, nil
}

// logQuestions are those of services and of the containers of Kubernetes.
func logQuestions(conn *grpc.ClientConn) (all []question, err error) {
	services, err := answersTo[machine.LogsContainersResponse](conn, ofMachine("LogsContainers", "", &emptypb.Empty{}))
	if err != nil {
		return nil, err
	}
	for _, id := range services[0].GetMessages()[0].GetIds() {
		all = append(all, ofMachine("Logs", id, &machine.LogsRequest{Namespace: "system", Id: id, TailLines: -1}))
	}
	const namespace, driver = "k8s.io", common.ContainerDriver_CRI
	list := ofMachine("Containers", namespace, &machine.ContainersRequest{Namespace: namespace, Driver: driver})
	containers, err := answersTo[machine.ContainersResponse](conn, list)
	if err != nil {
		return nil, err
	}
	for _, c := range containers[0].GetMessages()[0].GetContainers() {
		all = append(all, ofMachine("Logs", c.GetId(), &machine.LogsRequest{Namespace: namespace, Driver: driver, Id: c.GetId(), TailLines: -1}))
	}
	return append(all, list, ofMachine("Containers", "system", &machine.ContainersRequest{Namespace: "system"}),
		ofMachine("Stats", namespace, &machine.StatsRequest{Namespace: namespace, Driver: driver})), nil
}

func fileQuestions(conn *grpc.ClientConn) (all []question, err error) {
	paths := []string{"/proc/cmdline", "/proc/1/environ"}
	for _, folder := range searchedFolders {
		list := ofMachine("List", folder, &machine.ListRequest{Root: folder, Recurse: true, RecursionDepth: -1})
		files, _ := answersTo[machine.FileInfo](conn, list) // a worker lacks some of the folders
		for _, file := range files {
			if file.GetError() == "" && fs.FileMode(file.GetMode()).IsRegular() {
				paths = append(paths, file.GetName())
			}
		}
		all = append(all, list, ofMachine("Copy", folder, &machine.CopyRequest{RootPath: folder}),
			ofMachine("DiskUsage", folder, &machine.DiskUsageRequest{Paths: []string{folder}}))
	}
	if !slices.Contains(paths, "/etc/kubernetes/kubelet.yaml") {
		return nil, fmt.Errorf("the %d files that the node lists lack the kubelet's settings", len(paths))
	}
	for _, path := range paths {
		all = append(all, ofMachine("Read", path, &machine.ReadRequest{Path: path}))
	}
	return all, nil
}
