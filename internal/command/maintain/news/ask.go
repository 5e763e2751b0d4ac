// Package news tells of new releases and ends of support, and proposes the next step as a change of the file.
//
// Talos's releases are those of the Image Factory, which knows nothing of Kubernetes. Kubernetes names its newest
// releases in small files, which kubeadm reads too. Neither has dates, so ends of support follow from their rules:
// Talos's community supports only the newest minor version, and Kubernetes the newest three.
package news

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/image/factory"
	"bastide/internal/outcome/trace"
	"bastide/internal/poll/once"
	"bastide/internal/preflight/registry"
)

// Variable is the environment variable for a mirror of Kubernetes's files.
const Variable = registry.MirrorVariable

const public = "https://dl.k8s.io/release"

const (
	patience = 5 * time.Second // a round goes on without news after that
	fresh    = time.Hour       // how long an answer is used
	retry    = 5 * time.Minute // and a failure
)

// Releases are the answers of both sources.
type Releases struct {
	Talos    []string
	Broken   bool // the Factory marks the file's version
	TalosErr error

	Kubernetes    []string // the newest of all, of the file's minor version and of the next one
	KubernetesErr error
}

// Source asks, and keeps the answer for later rounds. It is not safe for concurrent use.
type Source struct {
	versions [2]string // of the file
	asked    time.Time
	answer   func() Releases
}

// Ask returns at once, so that the calls overlap the survey. The function waits for their answer.
func (s *Source) Ask(ctx context.Context, e *estate.Estate, o factory.Options, now time.Time) func() Releases {
	versions := [2]string{e.Talos.Version, e.Kubernetes.Version}
	age := now.Sub(s.asked)
	if versions != s.versions || age > fresh ||
		(age > retry && cmp.Or(s.answer().TalosErr, s.answer().KubernetesErr) != nil) {
		s.versions, s.asked = versions, now
		s.answer = once.Value(func() Releases { return ask(ctx, versions[0], versions[1], o) })
		go s.answer()
	}
	return s.answer
}

func ask(ctx context.Context, talos, kubernetes string, o factory.Options) (r Releases) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	var wg sync.WaitGroup
	wg.Go(func() {
		o.Patience = time.Nanosecond // a later round asks again
		var f *factory.Factory
		if f, r.TalosErr = factory.New(o); r.TalosErr == nil {
			r.Talos, r.Broken, r.TalosErr = f.Versions(ctx, talos)
		}
	})
	base, _ := o.LookupEnv(Variable)
	base = strings.TrimRight(cmp.Or(base, public), "/")
	minor := parse(kubernetes).minor
	names := []string{"stable", fmt.Sprint("stable-1.", minor), fmt.Sprint("stable-1.", minor+1)}
	found := make([]string, len(names))
	errs := make([]error, len(names))
	for i, name := range names {
		wg.Go(func() {
			if found[i], errs[i] = marker(ctx, base+"/"+name+".txt", o.UserAgent); errs[i] == nil {
				found[i] = withKubelet(ctx, found[i], kubernetes, o)
			}
		})
	}
	wg.Wait()
	for i, err := range errs {
		if err == nil {
			r.Kubernetes = append(r.Kubernetes, found[i])
		} else if i == 0 || minor+i-1 <= parse(found[0]).minor { // a minor version has no file before its release
			r.KubernetesErr = cmp.Or(r.KubernetesErr, fmt.Errorf("could not read %s/%s.txt: %w", base, names[i], err))
		}
	}
	return r
}

// withKubelet goes back from a release to the last patch whose kubelet image is not known to be missing. If there is
// none, it returns the version in use.
func withKubelet(ctx context.Context, release, used string, o factory.Options) string {
	v := parse(release)
	for v.follows(parse(used)) && errors.Is(registry.FindKubelet(ctx, o.LookupEnv, release), registry.ErrMissing) {
		if v.patch == 0 {
			return used
		}
		v.patch--
		release = product{prefix: "v"}.spell(v)
	}
	return release
}

var client = &http.Client{Transport: trace.HTTP("releases", nil)}

// marker reads a file that has one version.
func marker(ctx context.Context, address, agent string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return "", errors.New("correct " + Variable + ", or unset it")
	}
	req.Header.Set("User-Agent", agent)
	res, err := client.Do(req)
	if failed, is := errors.AsType[*url.Error](err); is {
		return "", failed.Err
	}
	defer func() { _ = res.Body.Close() }()
	if res.StatusCode != http.StatusOK {
		return "", fmt.Errorf("it answered %d %s", res.StatusCode, http.StatusText(res.StatusCode))
	}
	text, err := io.ReadAll(io.LimitReader(res.Body, 64))
	version := strings.TrimSpace(string(text))
	if err == nil && !parse(version).final {
		err = errors.New("it has no version")
	}
	return version, err
}
