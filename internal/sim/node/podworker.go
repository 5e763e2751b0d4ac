package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	k8sres "github.com/siderolabs/talos/pkg/machinery/resources/k8s"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/sim/bound"
	"bastide/internal/sim/podprocess"
)

// podWorker runs the container of bastide's own pod as a process, from its mounts to its end.
type podWorker struct {
	node      *node
	pod       *core.Pod
	container *core.Container
	folder    podprocess.Folder
	log       *console
	output    io.Writer // the log, the node's log of the container, and a file

	mu      sync.Mutex
	status  core.ContainerStatus
	process *os.Process
	grace   time.Duration // in real time, because the process does not know the region's speed
}

// run returns when the context has ended and the process is gone.
func (w *podWorker) run(ctx context.Context) {
	defer func() { _ = os.RemoveAll(string(w.folder)) }()
	w.output = io.MultiWriter(w.log, w.node.logOf(w.container.Name))
	name := filepath.Join(w.node.farm.opt.Dir, w.pod.Name+".log")
	if file, err := os.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600); err == nil {
		defer func() { _ = file.Close() }()
		w.output = io.MultiWriter(w.output, file)
	}
	volumes := &podVolumes{node: w.node, pod: w.pod, folder: w.folder}
	if !w.node.untilDone(ctx, crashPause, "kubelet", volumes.mount) {
		return
	}
	var refresh sync.WaitGroup
	defer refresh.Wait()
	refresh.Go(func() { volumes.keepFresh(ctx) })
	program := w.awaitImage(ctx)
	clock := w.node.farm.opt.Clock
	var pause time.Duration
	for ctx.Err() == nil {
		began := time.Now()
		w.ended(w.execute(ctx, program))
		pause = pauseAfter(time.Duration(float64(time.Since(began))*clock.Speed()), pause)
		w.backOff(ctx, pause, "CrashLoopBackOff",
			fmt.Sprintf("back-off %s restarting failed container=%s pod=%s", pause, w.container.Name, w.pod.Name))
	}
}

func (w *podWorker) backOff(ctx context.Context, pause time.Duration, reason, message string) {
	w.show(core.ContainerState{Waiting: &core.ContainerStateWaiting{Reason: reason, Message: message}})
	_ = w.node.pause(ctx, pause) // the callers' loops end with the context
}

// awaitImage returns the image's program, or nothing if the context ends first.
func (w *podWorker) awaitImage(ctx context.Context) string {
	for pause := crashPause; ctx.Err() == nil; pause = pauseAfter(0, pause) {
		program, err := w.pull(ctx)
		if err == nil {
			return program
		}
		why := fmt.Sprintf("failed to pull and unpack image %q: %v", w.container.Image, err)
		w.node.logOf("kubelet").add(why)
		w.backOff(ctx, pause/2, "ErrImagePull", why)
		w.backOff(ctx, pause/2, "ImagePullBackOff", "Back-off pulling image: ErrImagePull: "+why)
	}
	return ""
}

// pull notes an image on the node's disk, so that the node needs no registry for it after a reboot.
func (w *podWorker) pull(ctx context.Context) (string, error) {
	n := w.node
	note := n.varPath("image-" + digest(w.container.Image))
	if program, err := os.ReadFile(note); err == nil && w.container.ImagePullPolicy != core.PullAlways {
		return string(program), nil
	}
	if !n.defaultRoute() {
		return "", syscall.ENETUNREACH
	}
	c, err := n.kubelet.client()
	if err != nil {
		return "", err
	}
	var logins []string
	for _, name := range w.pod.Spec.ImagePullSecrets { // a kubelet tries without those that it cannot read
		s, err := c.Secrets(w.pod.Namespace).Get(ctx, name.Name)
		if err == nil && s.Type == core.SecretTypeDockerConfigJson {
			logins = append(logins, string(s.Data[core.DockerConfigJsonKey]))
		}
	}
	program, err := n.farm.opt.PodImages.Pull(w.container.Image, n.arch(), logins)
	if err != nil {
		return "", err
	}
	return program, errors.Join(n.delay(ctx, imagePullTime), replaceFile(note, []byte(program)))
}

func (w *podWorker) dial(ctx context.Context, network, address string) (net.Conn, error) {
	service := k8sres.APIServerServiceAddrs(w.node.ranges().ServiceCIDRs())[0].String()
	return w.node.kubelet.dialInCluster(ctx, network, address, service, w.pod.Spec.HostNetwork)
}

func (w *podWorker) command(ctx context.Context, program string, proxy []string) (*exec.Cmd, error) {
	c, err := w.node.kubelet.client()
	if err != nil {
		return nil, err
	}
	env, err := environment(ctx, c, w.pod, w.container)
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(program)
	for _, arg := range w.container.Args {
		cmd.Args = append(cmd.Args, w.folder.Locate(w.container, expanded(arg, env)))
	}
	cmd.Env = w.folder.Environ(w.container, env, slices.Concat(w.node.farm.opt.PodEnviron(), proxy))
	cmd.Dir = string(w.folder)
	cmd.Stdout = w.output
	cmd.Stderr = w.output
	cmd.WaitDelay = gracefulStop
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // without the user's terminal
	return cmd, os.MkdirAll(cmd.Dir, 0o700)
}

// execute runs the process once.
func (w *podWorker) execute(ctx context.Context, program string) error {
	alive, gone := context.WithCancel(context.WithoutCancel(ctx)) // the network lasts through the grace period
	defer gone()
	proxy, err := podprocess.ServeProxy(alive, w.dial)
	if err != nil {
		return err
	}
	cmd, err := w.command(ctx, program, proxy)
	if err != nil {
		return err
	}
	w.log.renew()
	if err := bound.Start(cmd); err != nil {
		return err
	}
	defer w.node.farm.opt.Fabric.Runs(cmd.Process.Pid, w.node.source())()
	w.mu.Lock()
	w.process = cmd.Process
	if w.status.LastTerminationState.Terminated != nil {
		w.status.RestartCount++
	}
	w.mu.Unlock()
	w.show(core.ContainerState{Running: &core.ContainerStateRunning{StartedAt: metav1.Now().Rfc3339Copy()}})
	defer context.AfterFunc(ctx, func() { w.terminate(alive) })()
	return cmd.Wait()
}

// terminate gives the process its grace period if the pod was deleted, a moment if Talos shuts down, and no warning
// if the power is gone.
func (w *podWorker) terminate(alive context.Context) {
	defer w.signal(syscall.SIGKILL)
	w.mu.Lock()
	grace := w.grace
	w.mu.Unlock()
	down := w.node.ctx.Done()
	if why := context.Cause(w.node.ctx); errors.Is(why, errRebooting) || errors.Is(why, errHalting) {
		grace = gracefulStop
		down = nil
	} else if why != nil {
		return
	}
	w.signal(syscall.SIGTERM)
	select {
	case <-alive.Done():
	case <-down:
	case <-time.After(grace):
	}
}

func (w *podWorker) signal(s syscall.Signal) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.process != nil {
		_ = w.process.Signal(s) // it may have ended
	}
}
