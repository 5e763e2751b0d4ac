//go:build linux

package metal

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/klauspost/compress/zstd"
)

// registry serves the images that Talos itself runs, under the name of every registry.
type registry struct {
	authority []byte           // that the programs in images trust, as PEM
	images    map[string]image // by the last part of their names
	offers    offers           // optional

	mu     sync.Mutex
	blobs  map[string][]byte // by digest
	tagged map[string]string // digest of a manifest, by name:tag
	packed map[string]packed // by what is in them: images share layers
}

// packed is a layer, and the digest of its content.
type packed struct {
	blob []byte
	sum  string
}

// image lists the files of an image, by their path in it. Its first argument is one of its
// programs.
type image struct {
	entry []string
	files map[string]string
	links map[string]string // to files
	user  string            // by number; empty for root
	texts map[string]string // files with their content
	tag   string            // the only one; empty for every release
	alike bool              // it does not know its tag, so that other images have the same layer
}

func newRegistry(images map[string]image, authority []byte) *registry {
	return &registry{authority: authority, images: images, blobs: map[string][]byte{}, tagged: map[string]string{}, packed: map[string]packed{}}
}

const manifestType = "application/vnd.oci.image.manifest.v1+json"

// layerType is zstd, because packing and unpacking gzip is a large part of the start of a node.
const layerType = "application/vnd.oci.image.layer.v1.tar+zstd"

var (
	askedManifest = regexp.MustCompile(`^/v2/(.+)/manifests/(.+)$`)
	askedBlob     = regexp.MustCompile(`/blobs/(sha256:[0-9a-f]+)$`)
	release       = regexp.MustCompile(`^v?[0-9]\.[0-9]{1,2}\.[12]?[0-9]$`)
)

func (g *registry) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.Trim(r.URL.Path, "/") == "v2" {
		_, _ = io.WriteString(w, "{}")
		return
	}
	digest, kind := "", "application/octet-stream"
	if m := askedManifest.FindStringSubmatch(r.URL.Path); m != nil {
		digest, kind = m[2], manifestType
		if !strings.HasPrefix(digest, "sha256:") {
			digest = g.image(m[1], m[2])
		}
	} else if m := askedBlob.FindStringSubmatch(r.URL.Path); m != nil {
		digest = m[1]
	}
	g.mu.Lock()
	blob, ok := g.blobs[digest]
	g.mu.Unlock()
	if !ok {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusNotFound)
		_, _ = io.WriteString(w, `{"errors":[{"code":"MANIFEST_UNKNOWN","message":"manifest unknown"}]}`)
		return
	}
	w.Header().Set("Content-Type", kind)
	w.Header().Set("Docker-Content-Digest", digest)
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(blob))
}

// image is the digest of an image's manifest, which the first request creates; "" if there
// is no such image.
func (g *registry) image(name, tag string) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	if digest := g.tagged[name+":"+tag]; digest != "" {
		return digest
	}
	part := name[strings.LastIndexByte(name, '/')+1:]
	it, ok := g.images[part]
	if offered, found := g.offers.find(part, tag, it); found {
		it = offered
	} else if !ok || !release.MatchString(tag) || (it.tag != "" && it.tag != tag) {
		return ""
	}
	layer, err := g.layer(it, tag)
	if err != nil {
		return ""
	}
	config := encode(object{"architecture": "amd64", "os": "linux",
		"config": object{"Entrypoint": it.entry, "User": it.user, "WorkingDir": "/"},
		"rootfs": object{"type": "layers", "diff_ids": []string{layer.sum}}})
	digest := g.put(encode(object{"schemaVersion": 2, "mediaType": manifestType,
		"config": object{"mediaType": "application/vnd.oci.image.config.v1+json", "digest": g.put(config), "size": len(config)},
		"layers": []object{{"mediaType": layerType, "digest": g.put(layer.blob), "size": len(layer.blob)}}}))
	g.tagged[name+":"+tag] = digest
	return digest
}

// layer packs the files of an image, once.
func (g *registry) layer(it image, tag string) (packed, error) {
	if it.alike {
		tag = ""
	}
	key := fmt.Sprint(it.files, it.links, it.texts, tag)
	if has, ok := g.packed[key]; ok {
		return has, nil
	}
	blob, sum, err := it.pack(tag, g.authority)
	if err == nil {
		g.packed[key] = packed{blob, sum}
	}
	return g.packed[key], err
}

type object = map[string]any

func encode(o object) []byte {
	raw, _ := json.Marshal(o)
	return raw
}

func (g *registry) put(blob []byte) string {
	digest := digestOf(blob)
	g.blobs[digest] = blob
	return digest
}

func digestOf(b []byte) string {
	sum := sha256.Sum256(b)
	return "sha256:" + hex.EncodeToString(sum[:])
}

// pack creates a layer with the image's files, the libraries that they need, the folders
// that containers mount on, and the image's tag.
func (i image) pack(tag string, authority []byte) (blob []byte, sum string, err error) {
	var out bytes.Buffer
	hash := sha256.New()
	zip, err := zstd.NewWriter(&out, zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		return nil, "", err
	}
	l := layer{tar.NewWriter(io.MultiWriter(zip, hash)), map[string]bool{}, nil}
	for _, d := range strings.Fields("dev etc proc run sys tmp usr/local/bin var/lib") {
		l.folder(d)
	}
	l.add("etc/image-tag", []byte(tag))
	l.add("etc/ssl/certs/ca-certificates.crt", authority)
	l.add("etc/passwd", []byte("root:x:0:0:root:/root:/bin/sh\n"))
	l.add("etc/group", []byte("root:x:0:\n"))
	// Without these names nft lists numbers, and a kube-proxy that restarts deletes the rules of all Services.
	l.add("etc/protocols", []byte("tcp 6 TCP\nudp 17 UDP\nsctp 132 SCTP\n"))
	for to, from := range i.files {
		for _, library := range linked(from) {
			l.copy(library, library)
		}
		l.copy(from, to)
	}
	for name, text := range i.texts {
		l.add(strings.TrimPrefix(name, "/"), []byte(text))
	}
	for name, to := range i.links {
		l.link(name, to)
	}
	if err := errors.Join(l.err, l.tar.Close(), zip.Close()); err != nil {
		return nil, "", err
	}
	return out.Bytes(), "sha256:" + hex.EncodeToString(hash.Sum(nil)), nil
}

// layer writes files, each once and after its folders, until an error.
type layer struct {
	tar *tar.Writer
	has map[string]bool
	err error
}

func (l *layer) folder(name string) {
	if name == "." || l.has[name] || l.err != nil {
		return
	}
	l.folder(path.Dir(name))
	l.has[name] = true
	l.err = l.tar.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: name + "/", Mode: 0o755})
}

func (l *layer) link(name, to string) {
	name = strings.TrimPrefix(name, "/")
	l.folder(path.Dir(name))
	if l.err == nil {
		l.err = l.tar.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: name, Linkname: to, Mode: 0o777})
	}
}

func (l *layer) copy(from, to string) {
	to = strings.TrimPrefix(to, "/")
	if l.has[to] || l.err != nil {
		return
	}
	body, err := os.ReadFile(from)
	l.err = err
	l.add(to, body)
}

func (l *layer) add(name string, body []byte) {
	l.folder(path.Dir(name))
	if l.err == nil {
		l.has[name] = true
		l.err = l.tar.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: 0o755, Size: int64(len(body))})
	}
	if l.err == nil {
		_, l.err = l.tar.Write(body)
	}
}
