package talos

import (
	"context"
	"encoding/json"
	"errors"
	"io"

	"github.com/siderolabs/talos/pkg/machinery/api/common"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"google.golang.org/grpc"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/reach"
)

// attemptOn is what bastide notes on a Kubernetes node before Talos's installer runs there. The
// installer may overwrite the system that is not the next to boot. If it ran twice between two boots, it
// could overwrite the one that works.
type attempt struct {
	Boot  string `json:"boot"` // during which it ran
	Image string `json:"image"`
	Done  bool   `json:"done,omitempty"` // it succeeded
}

// wentBack says that a node booted this image and returned to its old system.
func (a attempt) wentBack(image, boot string) bool {
	return a.Done && a.Image == image && a.Boot != boot
}

// attempted is the annotation with the last attempt.
const attempted = "bastide/upgrade"

func attemptOn(n kube.Node) (a attempt) {
	_ = json.Unmarshal([]byte(n.Object.Annotations[attempted]), &a) // what bastide did not write is none
	return a
}

// note writes the attempt to the Kubernetes node.
func (u *upgrade) note(ctx context.Context) error {
	text, err := json.Marshal(u.attempt)
	if err != nil {
		return err
	}
	return u.annotate(ctx, string(text))
}

// annotate replaces the annotation. Nil removes it.
func (u *upgrade) annotate(ctx context.Context, value any) error {
	return u.api.Patch(ctx, kube.Nodes.Named(u.node.Name),
		map[string]any{"metadata": map[string]any{"annotations": map[string]any{attempted: value}}})
}

// tryAgain is what to do after a failed boot. bastide does not repeat such an upgrade by itself.
func (c *Cluster) tryAgain(node string) advice.Advice {
	return advice.Sayf("correct talos.version or talos.extensions in the file, or allow another attempt with `%s`",
		advice.Kubectl("annotate", "node", node, attempted+"-"))
}

// inSystem is where Talos keeps its own images.
var inSystem = &common.ContainerdInstance{Driver: common.ContainerDriver_CONTAINERD, Namespace: common.ContainerdNamespace_NS_SYSTEM}

// pull fetches the installer while the node still works.
func (u *upgrade) pull(ctx context.Context, s *reach.Session) error {
	u.say("pulling " + u.image)
	if err := pullInstaller(ctx, s, u.image); err != nil {
		return outcome.Refuse(u.node.Name+" is not upgraded: it cannot pull "+u.image, "",
			advice.Sayf("nothing was changed on it; check talos.version and the way to the registry, "+
				"then run `%s` again", advice.Bastide("upgrade", advice.Env))).Because(err)
	}
	return nil
}

func pullInstaller(ctx context.Context, s *reach.Session, image string) error {
	return pullInto(ctx, s, inSystem, image)
}

// pullInto makes one of a node's two instances of containerd pull an image.
func pullInto(ctx context.Context, s *reach.Session, containerd *common.ContainerdInstance, image string) error {
	ctx, cancel := context.WithTimeout(ctx, s.Limits.Pull)
	defer cancel()
	stream, err := machine.NewImageServiceClient(s.Conn).Pull(ctx,
		&machine.ImageServicePullRequest{Containerd: containerd, ImageRef: image})
	if err == nil {
		err = receive(stream, func(*machine.ImageServicePullResponse) {})
	}
	return s.Clean(err)
}

// install writes the new system next to the running one. The node boots it next.
func (u *upgrade) install(ctx context.Context, s *reach.Session) error {
	u.attempt = attempt{Boot: u.boot, Image: u.image}
	if err := u.note(ctx); err != nil {
		return err
	}
	u.say("installing Talos " + u.c.estate.Talos.Version)
	undo := u.noteEntries(ctx, s)
	run := u.runInstaller(ctx, s)
	if err := run.failure(); err != nil {
		if run.wroteNothing() {
			undo()
		}
		do := advice.Sayf("it still runs its old Talos; correct what the message names, then run `%s` again",
			advice.Bastide("upgrade", advice.Env))
		if !run.wroteNothing() || u.annotate(ctx, nil) != nil {
			do = advice.Sayf("%s: that reboots the node first, because a second installer in one boot could delete "+
				"the system that works", do)
		}
		return outcome.Fail(u.node.Name+" was not upgraded", "", do).Because(u.c.Reach.Clean(err))
	}
	u.attempt.Done = true
	return u.note(ctx)
}

// receive reads a stream to its end.
func receive[T any](stream grpc.ServerStreamingClient[T], each func(*T)) error {
	for {
		message, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		each(message)
	}
}
