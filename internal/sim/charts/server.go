// Package charts plays all Helm repositories, the container registries that have charts, and the
// hosts of manifests. A call for https://HOST/PATH comes as /HOST/PATH. Each repository offers the
// same archives; other files are in the folder HOST. A region adds stand-ins for the built-in add-ons.
package charts

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"go.yaml.in/yaml/v4"

	"bastide/internal/sim/fault"
)

// Watch connects the repositories with the region's fault script and request log.
type Watch interface {
	Faults() *fault.Engine
	// Begin logs a call. end is called once; status 0 means that the connection was cut.
	Begin(r *http.Request) (end func(status int, f *fault.HTTP))
}

// Server offers the archives in some folders. They have the names that helm package gives.
type Server struct {
	Folders []string
	Watch   Watch
	// Region is the address of the API of the region that the server belongs to. Each answer names it, so
	// that bastide keeps none. Without it, the server is a plain mirror and has no stand-ins.
	Region string

	packed sync.Map // stand-ins by their digests
}

// archive is a packed chart.
type archive struct {
	name, version string
	text          []byte
}

var named = regexp.MustCompile(`^(.+?)-(v?[0-9]+\.[0-9]+\.[0-9]+.*)\.tgz$`)

func digestOf(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

// config is what a registry keeps beside an archive: what the chart says of itself.
func (a archive) config() []byte {
	return fmt.Appendf(nil, `{"apiVersion":"v2","name":%q,"version":%q}`, a.name, a.version)
}

func (s *Server) archives() []archive {
	var out []archive
	for _, folder := range s.Folders {
		files, _ := os.ReadDir(folder) // without the folder there are none
		for _, f := range files {
			match := named.FindStringSubmatch(f.Name())
			if match == nil {
				continue
			}
			if text, err := os.ReadFile(filepath.Join(folder, f.Name())); err == nil {
				out = append(out, archive{match[1], match[2], text})
			}
		}
	}
	return out
}

// find returns the first archive that fits, or nil.
func (s *Server) find(fits func(archive) bool) *archive {
	for _, a := range s.archives() {
		if fits(a) {
			return &a
		}
	}
	return nil
}

// status keeps the status of an answer for the log.
type status struct {
	http.ResponseWriter
	code int
}

func (s *status) WriteHeader(code int) { s.code = code; s.ResponseWriter.WriteHeader(code) }

// ServeHTTP answers a call: fault script, handler, log.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	end, out := s.Watch.Begin(r), &status{w, http.StatusOK}
	if s.Region != "" {
		w.Header().Set("Bastide-Region", s.Region)
	}
	f := s.Watch.Faults().HTTP(r.Method, r.URL.Path, r.URL.Query(), nil)
	defer func() { end(out.code, f) }()
	if f != nil {
		select {
		case <-time.After(f.Delay):
		case <-r.Context().Done():
		}
		if f.Drop || f.Hang || f.CutAfter > 0 {
			if f.Hang {
				<-r.Context().Done()
			}
			out.code = 0
			panic(http.ErrAbortHandler)
		}
		if f.Status != 0 {
			http.Error(out, http.StatusText(f.Status), f.Status)
			return
		}
	}
	host, path, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	if image, is := strings.CutPrefix(path, "v2/"); is {
		s.registry(out, r, host, image)
		return
	}
	if text := s.file(host + "/" + path); text != nil {
		_, _ = out.Write(text)
		return
	}
	s.repository(out, host, path)
}

// file reads a file that is not a chart, or returns nil.
func (s *Server) file(name string) []byte {
	for _, folder := range s.Folders {
		inside, err := os.OpenRoot(folder)
		if err != nil {
			continue
		}
		text, err := inside.ReadFile(name)
		_ = inside.Close()
		if err == nil {
			return text
		}
	}
	return nil
}

func (s *Server) repository(w http.ResponseWriter, host, path string) {
	file := path[strings.LastIndex(path, "/")+1:]
	if file == "index.yaml" {
		s.index(w)
		return
	}
	if a := s.find(func(a archive) bool { return file == a.name+"-"+a.version+".tgz" }); a != nil {
		_, _ = w.Write(a.text)
		return
	}
	if text := s.standInFile(host, path, file); text != nil {
		_, _ = w.Write(text)
		return
	}
	s.notFound(w, path)
}

func (s *Server) notFound(w http.ResponseWriter, what string) {
	http.Error(w, "the simulated region has no "+what+"; to add it, put its archive into "+s.Folders[0], http.StatusNotFound)
}

// index writes the list of a repository as helm repo index does.
func (s *Server) index(w http.ResponseWriter) {
	entries := map[string][]map[string]any{}
	for _, a := range s.archives() {
		entries[a.name] = append(entries[a.name], map[string]any{
			"apiVersion": "v2", "name": a.name, "version": a.version, "digest": digestOf(a.text), "urls": []string{a.name + "-" + a.version + ".tgz"},
		})
	}
	text, err := yaml.Marshal(map[string]any{"apiVersion": "v1", "entries": entries})
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	_, _ = w.Write(text)
}

// registry answers to those who have a token, which everybody gets.
func (s *Server) registry(w http.ResponseWriter, r *http.Request, host, path string) {
	const token = "for-everybody"
	if path == "auth" {
		_ = json.NewEncoder(w).Encode(map[string]string{"token": token})
		return
	}
	image, what, isManifest := strings.Cut(path, "/manifests/")
	if r.Header.Get("Authorization") != "Bearer "+token {
		w.Header().Set("WWW-Authenticate", fmt.Sprintf(`Bearer realm="https://%s/v2/auth",service="%[1]s",scope="repository:%s:pull"`, host, image))
		http.Error(w, `{"errors":[{"code":"UNAUTHORIZED"}]}`, http.StatusUnauthorized)
		return
	}
	if isManifest {
		name := image[strings.LastIndex(image, "/")+1:]
		if a := s.find(func(a archive) bool { return a.name == name && strings.ReplaceAll(a.version, "+", "_") == what }); a != nil {
			a.manifest(w)
			return
		}
		if a := s.standIn(host, name, strings.ReplaceAll(what, "_", "+")); a != nil {
			a.manifest(w)
			return
		}
		s.notFound(w, name+" "+what)
		return
	}
	digest := path[strings.LastIndex(path, ":")+1:]
	for _, a := range append(s.archives(), s.standIns()...) {
		for _, blob := range [][]byte{a.text, a.config()} {
			if digestOf(blob) == digest {
				w.Header().Set("Content-Length", fmt.Sprint(len(blob)))
				_, _ = w.Write(blob)
				return
			}
		}
	}
	s.notFound(w, path)
}

// manifest is what helm push writes.
func (a archive) manifest(w http.ResponseWriter) {
	blob := func(kind string, text []byte) map[string]any {
		return map[string]any{"mediaType": "application/vnd.cncf.helm." + kind, "digest": "sha256:" + digestOf(text), "size": len(text)}
	}
	const kind = "application/vnd.oci.image.manifest.v1+json"
	w.Header().Set("Content-Type", kind)
	_ = json.NewEncoder(w).Encode(map[string]any{"schemaVersion": 2, "mediaType": kind, "config": blob("config.v1+json", a.config()),
		"layers": []any{blob("chart.content.v1.tar+gzip", a.text)}})
}
