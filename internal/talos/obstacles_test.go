package talos

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/cosi-project/runtime/pkg/resource"
	"github.com/siderolabs/talos/pkg/machinery/api/common"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// ImagePull has no programs of the control plane of Kubernetes 1.36.1.
func (n *fakeNode) ImagePull(_ context.Context, in *machine.ImagePullRequest) (*machine.ImagePullResponse, error) {
	if strings.Contains(in.GetReference(), "/kube-") && strings.HasSuffix(in.GetReference(), ":v1.36.1") {
		return nil, status.Error(codes.NotFound, "not found")
	}
	return &machine.ImagePullResponse{}, nil
}

// fakeImages is the service that follows ImagePull. It has the same images, and takes them only into Kubernetes's
// containerd.
type fakeImages struct {
	machine.UnimplementedImageServiceServer
	node *fakeNode
}

func (f *fakeImages) Pull(in *machine.ImageServicePullRequest, s machine.ImageService_PullServer) error {
	if in.GetContainerd().GetDriver() != common.ContainerDriver_CRI {
		return status.Error(codes.Unimplemented, "the fake node has no containerd for the system")
	}

	_, err := f.node.ImagePull(s.Context(), &machine.ImagePullRequest{Reference: in.GetImageRef()})
	return err
}

func TestImagesAreTriedOnATalosWithoutTheOldCall(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.estate.Kubernetes.Version, s.estate.Talos.Extensions = "1.35.5", nil
	s.rerun().up()
	for _, n := range s.estate.Nodes() {
		s.farm.with(n.Name, func(n *fakeNode) {
			n.before = func(_ *fakeNode, method string) error {
				if method == "ImagePull" {
					return status.Error(codes.Unimplemented, "unknown method")
				}
				return nil
			}
		})
	}

	try := func(version string) error {
		s.estate.Kubernetes.Version = version
		p := s.upgrade()
		return s.cluster.TryImages(t.Context(), p, nil, func(string) {})
	}
	s.refuses(try("1.36.1"), outcome.Refused, "no node was changed", "kube-apiserver:v1.36.1")
	if err := try("1.36.3"); err != nil {
		t.Error(err)
	}
}

func TestImagesOfTheLastVersionAreTriedFirst(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	s.estate.Kubernetes.Version, s.estate.Talos.Extensions = "1.34.5", nil
	s.rerun().up()
	try := func(version string, skip ...string) error {
		s.estate.Kubernetes.Version = version
		p := s.upgrade()
		return s.cluster.TryImages(t.Context(), p, skip, func(string) {})
	}
	s.refuses(try("1.36.1"), outcome.Refused, "no node was changed", "kube-apiserver:v1.36.1", "kube-scheduler:v1.36.1", "--skip-check images")
	first := try("1.36.1", "images")
	second := try("1.36.3")
	if first != nil || second != nil {
		t.Errorf("without the check: %v; with images that exist: %v", first, second)
	}
}

func TestAPlanNamesExtensionsAndKernelArguments(t *testing.T) {
	t.Parallel()
	s := newScene(t).up()
	old := estate.Talos{Extensions: []string{"siderolabs/gvisor", "siderolabs/iscsi-tools"}, KernelArgs: []string{"noapic"}}
	s.farm.with("staging-cp-1", func(n *fakeNode) {
		n.disks = func() []resource.Resource {
			e := runtime.NewExtensionStatus(runtime.NamespaceName, "0")
			m := &e.TypedSpec().Metadata
			m.Name = "schematic"
			m.Version = old.SchematicID()
			m.ExtraInfo = string(old.Schematic())
			return []resource.Resource{e}
		}
	})
	s.estate.Talos.Extensions, s.estate.Talos.KernelArgs = []string{"siderolabs/gvisor", "siderolabs/zfs"}, []string{"console=tty0"}
	actions := s.upgrade().Having(plan.Update)
	a := actions[slices.IndexFunc(actions, func(a plan.Action) bool { return a.Step.ID == blueprint.ID(blueprint.KindTalos, "staging-cp-1") })]
	if want := []plan.Change{{Attribute: "extensions", Have: "siderolabs/gvisor, siderolabs/iscsi-tools", Want: "siderolabs/gvisor, siderolabs/zfs"},
		{Attribute: "kernelArgs", Have: "noapic", Want: "console=tty0"}}; !slices.Equal(a.Changes, want) {
		t.Errorf("changes: %+v", a.Changes)
	}
	live, err := s.rerun().observe()
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"takes away the extension siderolabs/iscsi-tools", "takes away the kernel argument noapic",
		"adds the extension siderolabs/zfs"} {
		if !slices.Contains(a.Detail.Texts(), want) || !strings.Contains(strings.Join(live.Pending, "\n"), want) {
			t.Errorf("upgrade or plan lacks %q:\n%q\n%q", want, a.Detail, live.Pending)
		}
	}
}

func TestWhatARunLeftBehind(t *testing.T) {
	c := &Cluster{nodes: []estate.Node{{Name: "new"}, {Name: "old", Frozen: true}}}
	c.Reach.Nodes = c.nodes
	checks := []Check{
		{Node: "new", Name: talosCheck, About: TalosVersion, OK: true, Have: "v1.14.1"},
		{Node: "new", Name: kubernetesCheck, About: KubernetesVersion, OK: true, Have: "v1.36.3"},
		{Node: "old", Name: talosCheck, About: TalosVersion, Pending: true, Have: "v1.13.5"},
		{Node: "old", Name: kubernetesCheck, About: KubernetesVersion, OK: true, Have: "v1.36.3"},
	}
	if got := Reached(checks); got != "Talos v1.13.5/v1.14.1 and Kubernetes v1.36.3" {
		t.Errorf("reached %s", got)
	}
	if got := c.Behind(checks, true); !slices.Equal(got, []string{"old differs from the file in: Talos version (v1.13.5); it is frozen"}) {
		t.Errorf("upgrade left %q", got)
	}
	if got := c.Behind(checks, false); len(got) > 0 {
		t.Errorf("up does not upgrade, and left %q", got)
	}
}

func TestAPlanThatDrainsSkipsOnlyTheBudgets(t *testing.T) {
	p := plan.Plan{Actions: []plan.Action{
		{Op: plan.Update, Disruption: plan.Reboot, Step: blueprint.Step{Kind: blueprint.KindMachine, Node: "reboots"}},
		{Op: plan.Delete, Disruption: plan.Drain, Step: blueprint.Step{Kind: blueprint.KindRemovedNode, Node: "leaves"}},
	}}
	if got := Skipped(p, UpgradeChecks()); !slices.Equal(got, []string{BudgetsCheck}) {
		t.Errorf("skipped: %v", got)
	}
}
