package podprocess_test

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/sim/podprocess"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// folderRegistry has one file for each reference, and one key.
type folderRegistry string

func (folderRegistry) Received(string) bool { return false }

func (r folderRegistry) Open(_, reference, secret string) (*os.File, error) {
	if secret != "right" {
		return nil, errors.New("denied")
	}
	return os.Open(filepath.Join(string(r), reference))
}

func (r folderRegistry) push(t *testing.T, name, arch string, program []byte) {
	t.Helper()
	var layer bytes.Buffer
	archive := tar.NewWriter(&layer)
	check(t, archive.WriteHeader(&tar.Header{Name: "bastide", Mode: 0o555, Size: int64(len(program))}))
	_, err := archive.Write(program)
	check(t, errors.Join(err, archive.Close()))
	for suffix, content := range map[string][]byte{
		"":        fmt.Appendf(nil, `{"config":{"digest":"%s.config"},"layers":[{"digest":"%[1]s.layer"}]}`, name),
		".config": fmt.Appendf(nil, `{"os":"linux","architecture":%q,"config":{"Entrypoint":["/bastide"]}}`, arch),
		".layer":  layer.Bytes(),
	} {
		check(t, os.WriteFile(filepath.Join(string(r), name+suffix), content, 0o600))
	}
}

func TestPullYieldsOnlyBastide(t *testing.T) {
	const own = "rg.fr-par.scw.cloud/bastide-staging-0123abcd/bastide@"
	self, err := os.ReadFile(os.Args[0])
	check(t, err)
	r := folderRegistry(t.TempDir())
	r.push(t, "good", runtime.GOARCH, self)
	r.push(t, "text", runtime.GOARCH, []byte("no program"))
	r.push(t, "foreign", "mips", nil)
	images := &podprocess.Images{Registry: r, Dir: t.TempDir(), Self: "stand-in"}
	type pull struct{ image, arch, password, want string }
	pulls := []pull{
		{own + "good", runtime.GOARCH, "wrong", "denied"},
		{own + "missing", runtime.GOARCH, "right", "no such file"},
		{own + "foreign", runtime.GOARCH, "right", "is for linux/mips"},
		{own + "foreign", "mips", "right", "stand-in"},
		{"example.org/bastide:v1", runtime.GOARCH, "", "stand-in"},
	}
	if runtime.GOOS == "linux" {
		pulls = append(pulls, pull{own + "good", runtime.GOARCH, "right", "/bastide<nil>"}, pull{own + "text", runtime.GOARCH, "right", "is not bastide"})
	}
	for _, p := range pulls {
		got := fmt.Sprint(images.Pull(p.image, p.arch, []string{`{"auths":{"rg.fr-par.scw.cloud":{"password":"` + p.password + `"}}}`}))
		if !strings.Contains(got, p.want) {
			t.Errorf("%v: %s", p, got)
		}
	}
}

func TestAVolumeChangesAsAWholeOrNotAtAll(t *testing.T) {
	dir := t.TempDir()
	volumes := []core.Volume{{Name: "etc", VolumeSource: core.VolumeSource{Projected: &core.ProjectedVolumeSource{Sources: []core.VolumeProjection{
		{Secret: &core.SecretProjection{}}, {ConfigMap: &core.ConfigMapProjection{Items: []core.KeyToPath{{Key: "a", Path: "renamed"}}}}}}}}}
	for _, step := range []struct {
		values map[string]string
		outage error
		want   string
	}{
		{map[string]string{"a": "1", "b": "2"}, nil, "a=1 b=2 renamed=1"},
		{map[string]string{"a": "3"}, io.EOF, "a=1 b=2 renamed=1"},
		{map[string]string{"a": "3"}, nil, "a=3 renamed=3"},
	} {
		err := podprocess.Folder(dir).Mount(volumes, podprocess.Sources{
			Secret:    func(string, *bool) (map[string]string, error) { return step.values, nil },
			ConfigMap: func(string, *bool) (map[string]string, error) { return step.values, step.outage }})
		names, _ := filepath.Glob(dir + "/etc/[a-z]*")
		var got []string
		for _, name := range names {
			text, err := os.ReadFile(name)
			check(t, err)
			got = append(got, filepath.Base(name)+"="+string(text))
		}
		if !errors.Is(err, step.outage) || strings.Join(got, " ") != step.want {
			t.Errorf("%v: %v, %v", step, got, err)
		}
	}
}

func TestEnvironRewritesOnlyPathsInMounts(t *testing.T) {
	c := &core.Container{VolumeMounts: []core.VolumeMount{{Name: "scratch", MountPath: "/tmp"}}}
	got := podprocess.Folder("/pod").Environ(c, map[string]string{"A": "/tmp", "B": "/tmp/x", "C": "/tmpx", "LD_PRELOAD": "x"}, []string{"R=/tmp"})
	if !slices.Equal(got, []string{"HOME=/pod", "A=/pod/scratch", "B=/pod/scratch/x", "C=/tmpx", "R=/tmp"}) {
		t.Error(got)
	}
}

func TestProxyDialsAsTheNodeAndRefusesHTTP(t *testing.T) {
	open := httptest.NewServer(http.NotFoundHandler())
	defer open.Close()
	barred := httptest.NewTLSServer(http.NotFoundHandler())
	defer barred.Close()
	env, err := podprocess.ServeProxy(t.Context(), func(_ context.Context, network, address string) (net.Conn, error) {
		if address != open.Listener.Addr().String() {
			return nil, syscall.ECONNREFUSED
		}
		return net.Dial(network, address)
	})
	check(t, err)
	for _, c := range []struct{ variable, to, want string }{
		{"BASTIDE_POD_PROXY=", open.URL, "404 Not Found"}, {"BASTIDE_POD_PROXY=", barred.URL, "connection refused"},
		{"HTTP_PROXY=", open.URL, "no internet"}, {"HTTPS_PROXY=", barred.URL, "no internet"},
	} {
		pair := env[slices.IndexFunc(env, func(pair string) bool { return strings.HasPrefix(pair, c.variable) })]
		proxy, err := url.Parse(strings.TrimPrefix(pair, c.variable))
		check(t, err)
		answer, err := (&http.Client{Transport: &http.Transport{Proxy: http.ProxyURL(proxy)}}).Get(c.to)
		got := fmt.Sprint(err)
		if err == nil {
			got = answer.Status
			check(t, answer.Body.Close())
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%v: %s", c, got)
		}
	}
}
