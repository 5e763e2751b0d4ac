//go:build cluster || soak

package node_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"bastide/internal/sim/hardware"
	"bastide/internal/sim/node"
	"bastide/internal/sim/podprocess"
)

type emptyRegistry struct{}

func (emptyRegistry) Received(string) bool                  { return false }
func (emptyRegistry) Open(_, _, _ string) (*os.File, error) { return nil, os.ErrNotExist }

// podScript takes the place of bastide.
const podScript = `#!/bin/sh
trap 'sleep 1; touch "$OUT/terminated"; exit' TERM
echo $$ >"$OUT/pid"
printf x >>"$TMPDIR/starts"
while test -s "$2/token"; do echo "$(cat "$TMPDIR/starts") $(cat "$2/settings")"; sleep 0.2; done
`

func withPodScript(o *node.Options, dir string) {
	o.PodImages = &podprocess.Images{Registry: emptyRegistry{}, Self: filepath.Join(dir, "bastide")}
	o.PodEnviron = func() []string { return []string{"OUT=" + dir} }
}

// podProcess follows bastide's pod through its life. It ends with a power loss of cp-1.
func (r *region) podProcess(k *kubernetes.Clientset, dir string) {
	ctx := r.t.Context()
	pods := k.CoreV1().Pods("kube-system")
	check := func(err error) {
		r.t.Helper()
		if err != nil {
			r.t.Fatal(err)
		}
	}
	create := func(name, image string) {
		p := &core.Pod{ObjectMeta: metav1.ObjectMeta{Name: name}}
		check(json.Unmarshal([]byte(`{"hostNetwork": true, "containers": [{"name": "maintain", "image": "`+image+`",
			"args": ["maintain", "/etc/bastide", "--in-cluster"], "env": [{"name": "TMPDIR", "value": "/tmp"}],
			"volumeMounts": [{"name": "etc", "mountPath": "/etc/bastide"}, {"name": "tmp", "mountPath": "/tmp"}]}],
			"volumes": [{"name": "tmp", "emptyDir": {}},
			{"name": "etc", "projected": {"sources": [{"secret": {"name": "own"}}, {"serviceAccountToken": {"path": "token"}}]}}]}`), &p.Spec))
		_, err := pods.Create(ctx, p, metav1.CreateOptions{})
		check(err)
	}
	shows := func(name, want string) {
		r.until(want+" in the status or the log of "+name, func(ctx context.Context) error {
			p, err := pods.Get(ctx, name, metav1.GetOptions{})
			log, noLog := pods.GetLogs(name, &core.PodLogOptions{TailLines: new(int64(1))}).DoRaw(ctx)
			if got := fmt.Sprint(p.Status.String(), string(log), err, noLog); !strings.Contains(got, want) {
				return errors.New(got)
			}
			return nil
		})
	}
	check(os.WriteFile(filepath.Join(dir, "bastide"), []byte(podScript), 0o700))
	create("own", "example.org/bastide:v1")
	create("unpushed", "rg.fr-par.scw.cloud/bastide-a-0123abcd/bastide:v1")
	shows("own", "ContainerCreating")
	secret := &core.Secret{ObjectMeta: metav1.ObjectMeta{Name: "own"}, StringData: map[string]string{"settings": "old"}}
	_, err := k.CoreV1().Secrets("kube-system").Create(ctx, secret, metav1.CreateOptions{})
	check(err)
	shows("unpushed", "ImagePullBackOff")
	shows("own", "x old")
	secret.StringData["settings"] = "new"
	_, err = k.CoreV1().Secrets("kube-system").Update(ctx, secret, metav1.UpdateOptions{})
	check(err)
	shows("own", "x new")
	check(r.farm.Event(ctx, hardware.NodeEvent{Node: "cp-1", Event: "container-killed"}))
	shows("own", "xx new")
	shows("own", "ExitCode:137")
	shows("own", "Ready:true,RestartCount:1")

	check(pods.Delete(ctx, "own", metav1.DeleteOptions{}))
	r.until("the pod's end", func(ctx context.Context) error {
		if _, err := pods.Get(ctx, "own", metav1.GetOptions{}); !apierrors.IsNotFound(err) {
			return errors.Join(errors.New("it is still there"), err)
		}
		return nil
	})
	check(os.Remove(filepath.Join(dir, "terminated")))

	create("next", "example.org/bastide:v1")
	shows("next", "x new")
	text, err := os.ReadFile(filepath.Join(dir, "pid"))
	check(err)
	var pid int
	_, err = fmt.Sscan(string(text), &pid)
	check(err)
	check(r.farm.Event(ctx, hardware.NodeEvent{Node: "cp-1", Event: "power-loss"}))
	if _, err := os.Stat(filepath.Join(dir, "terminated")); err == nil || syscall.Kill(pid, 0) == nil {
		r.t.Error("the process outlived a power loss, or was warned of it")
	}
}
