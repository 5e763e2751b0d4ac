package podprocess

import (
	"archive/tar"
	"compress/gzip"
	"crypto/sha256"
	"debug/buildinfo"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
)

// Registry is the region's container registry. A repository is HOST/NAMESPACE/IMAGE.
type Registry interface {
	Received(repository string) bool
	Open(repository, reference, secretKey string) (*os.File, error)
}

// Images turns images into programs, once for all nodes of a region.
type Images struct {
	Registry Registry
	Dir      string
	Self     string // the region's own program, for images of other registries and other processors

	mu sync.Mutex
}

// ownRepository is where up pushes. Such an image is never taken on trust.
var ownRepository = regexp.MustCompile(`^rg\.[a-z-]+\.scw\.(?:cloud|eu)/bastide-.+-[0-9a-f]{8}/bastide$`)

// Pull returns the program of an image for a node's processor. logins are the pod's pull secrets.
func (s *Images) Pull(image, arch string, logins []string) (program string, err error) {
	repository, reference := splitImage(image)
	if !ownRepository.MatchString(repository) && !s.Registry.Received(repository) {
		return s.Self, nil
	}
	host, _, _ := strings.Cut(repository, "/")
	for _, secret := range passwords(logins, host) {
		if program, err = s.pull(source{s.Registry, repository, secret}, reference, arch); err == nil {
			break
		}
	}
	return program, err
}

func splitImage(image string) (repository, reference string) {
	repository, digest, pinned := strings.Cut(image, "@")
	reference = "latest"
	if i := strings.LastIndexByte(repository, ':'); i > strings.LastIndexByte(repository, '/') {
		reference = repository[i+1:]
		repository = repository[:i]
	}
	if pinned {
		reference = digest
	}
	return repository, reference
}

// passwords are those for a host in files of Docker's form, or else one empty password.
func passwords(logins []string, host string) (found []string) {
	for _, text := range logins {
		var config struct {
			Auths map[string]struct{ Password, Auth string }
		}
		_ = json.Unmarshal([]byte(text), &config) // a broken file has no passwords
		for server, login := range config.Auths {
			if pair, _ := base64.StdEncoding.DecodeString(login.Auth); len(pair) > 0 {
				_, login.Password, _ = strings.Cut(string(pair), ":")
			}
			if name, _, _ := strings.Cut(strings.TrimPrefix(server, "https://"), "/"); name == host {
				found = append(found, login.Password)
			}
		}
	}
	if len(found) == 0 {
		return []string{""}
	}
	return found
}

type platform struct{ OS, Architecture string }

type descriptor struct {
	MediaType, Digest string
	Platform          platform
}

type manifest struct {
	Config            descriptor
	Layers, Manifests []descriptor
}

type imageConfig struct {
	platform
	Config struct{ Entrypoint []string }
}

// source is a repository as one key sees it.
type source struct {
	registry           Registry
	repository, secret string
}

func decode[T manifest | imageConfig](from source, reference string) (out T, err error) {
	f, err := from.registry.Open(from.repository, reference, from.secret)
	if err != nil {
		return out, err
	}
	err = errors.Join(json.NewDecoder(f).Decode(&out), f.Close())
	return out, err
}

func (s *Images) pull(from source, reference, arch string) (string, error) {
	node := platform{"linux", arch}
	m, err := decode[manifest](from, reference)
	if err != nil {
		return "", err
	}
	if len(m.Manifests) > 0 {
		i := slices.IndexFunc(m.Manifests, func(d descriptor) bool { return d.Platform == node })
		if i < 0 {
			return "", errors.New("no match for platform in manifest")
		}
		return s.pull(from, m.Manifests[i].Digest, arch)
	}
	config, err := decode[imageConfig](from, m.Config.Digest)
	switch {
	case err != nil:
		return "", err
	case config.platform != node:
		return "", fmt.Errorf("the image is for %s/%s, but the node is linux/%s", config.OS, config.Architecture, arch)
	case len(config.Config.Entrypoint) == 0:
		return "", errors.New("the image has no entrypoint")
	case node != platform{runtime.GOOS, runtime.GOARCH}:
		return s.Self, nil
	}
	return s.unpack(from, m, config.Config.Entrypoint[0])
}

// unpack writes only the entrypoint, under a name of its own choice.
func (s *Images) unpack(from source, m manifest, entrypoint string) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	program := filepath.Join(s.Dir, fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, m))), "bastide")
	if _, err := os.Stat(program); err == nil {
		return program, nil
	}
	if err := os.MkdirAll(filepath.Dir(program), 0o700); err != nil {
		return "", err
	}
	draft := program + ".new"
	defer func() { _ = os.Remove(draft) }()
	for _, layer := range m.Layers {
		if err := from.extract(layer, entrypoint, draft); err != nil {
			return "", err
		}
	}
	if built, err := buildinfo.ReadFile(draft); err != nil || !strings.HasPrefix(built.Path, "bastide/") {
		return "", fmt.Errorf("the image's %s is not bastide, and the simulated region runs nothing else", entrypoint)
	}
	return program, os.Rename(draft, program)
}

// extract copies a program from a layer, if the layer has it.
func (from source) extract(layer descriptor, name, to string) error {
	f, err := from.registry.Open(from.repository, layer.Digest, from.secret)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	var content io.Reader = f
	if strings.HasSuffix(layer.MediaType, "gzip") {
		if content, err = gzip.NewReader(f); err != nil {
			return err
		}
	}
	for archive := tar.NewReader(content); ; {
		switch h, err := archive.Next(); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case path.Join("/", h.Name) != name:
			continue
		case h.Mode&0o001 == 0:
			return fmt.Errorf("the pod's user may not execute %s", name)
		}
		out, err := os.OpenFile(to, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o700)
		if err != nil {
			return err
		}
		_, err = io.Copy(out, archive)
		return errors.Join(err, out.Close())
	}
}
