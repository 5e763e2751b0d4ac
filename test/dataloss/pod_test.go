//go:build cluster || soak

package dataloss

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/door"
	"bastide/internal/estate"
	"bastide/internal/scaleway/objects"
	"bastide/internal/vault"
	"bastide/test/dataloss/model"
)

// addPod also makes the applications an add-on, because the pod has to know their claims without their manifest.
func addPod(t *testing.T, env string) {
	manifest := `{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "` + namespace + `"}}`
	for _, v := range volumes {
		manifest += "\n---\n" + strings.Join(strings.Fields(fmt.Sprintf(workload, v)), " ")
	}
	must(t, os.WriteFile(filepath.Join(env, "shop.yaml"), []byte("---\n"+manifest), 0o600))
	must(t, patchFile(env, `{maintenance: {inCluster: true, pod: {every: 300s, image: "example.org/bastide:v1"}},
  addons: {manifests: [{name: shop, files: [shop.yaml]}]}}`))
}

func editFile(env, from, to string) error {
	file := filepath.Join(env, estate.FileName)
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if !strings.Contains(string(text), from) {
		return fmt.Errorf("the file lacks %q", from)
	}
	return os.WriteFile(file, []byte(strings.Replace(string(text), from, to, 1)), 0o600)
}

// podInProcess is the kubelet of the pod.
type podInProcess struct {
	t       *testing.T
	cluster *model.Cluster
	dir     string

	newest, old *model.Pod
	changes     []string
}

// newPod gives the pod the replica's key, which a stage leaves out.
func newPod(t *testing.T, cluster *model.Cluster, env string) *podInProcess {
	e, err := estate.Load(env)
	must(t, err)
	bundle := vault.File{Path: filepath.Join(env, vault.FileName), Recipients: e.Recipients()}
	must(t, bundle.Values().Create(map[string]vault.Secret{"ACCESS": vault.NewSecret(os.Getenv(objects.ReplicaAccessKeyVariable)),
		"SECRET": vault.NewSecret(os.Getenv(objects.ReplicaSecretKeyVariable))}))
	must(t, patchFile(env, `{secrets: {values: {ACCESS: {}, SECRET: {}}},
  maintenance: {pod: {replicaKey: {access: "${ACCESS}", secret: "${SECRET}"}}}}`))
	return &podInProcess{t: t, cluster: cluster, dir: t.TempDir()}
}

// look returns the pod that the cluster has now, and keeps the last one that had other settings.
func (p *podInProcess) look(ctx context.Context) *model.Pod {
	now := p.cluster.Pod(ctx)
	if now == nil {
		return nil
	}
	if p.newest != nil && p.newest.Settings() != now.Settings() {
		p.old = p.newest
	}
	p.newest = now
	return now
}

func (p *podInProcess) Mount(ctx context.Context, old bool) (string, error) {
	pod := p.look(ctx)
	if old {
		pod = p.old
	}
	if pod == nil {
		return "", nil
	}
	return filepath.Join(p.dir, "settings"), pod.Mount(p.dir)
}

func (p *podInProcess) Changes() []string { return p.changes }

// enter takes the admin's keys and folders out of the process's environment, until leave gets the round's calls.
func (p *podInProcess) enter() (leave func(changes []string)) {
	tmp := filepath.Join(p.dir, "tmp")
	before := map[string]string{}
	for name, value := range map[string]string{"HOME": tmp, "TMPDIR": tmp, "BASTIDE_SCRATCH": tmp, "BASTIDE_CACHE": "",
		"SCW_ACCESS_KEY": "", "SCW_SECRET_KEY": "", objects.ReplicaAccessKeyVariable: "", objects.ReplicaSecretKeyVariable: "",
		vault.IdentityVariable: "", door.IdentityVariable: ""} {
		before[name] = os.Getenv(name)
		p.t.Setenv(name, value)
	}
	return func(changes []string) {
		p.changes = changes
		for name, value := range before {
			p.t.Setenv(name, value)
		}
	}
}
