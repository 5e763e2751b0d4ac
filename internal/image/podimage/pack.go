package podimage

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"os"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	oci "github.com/opencontainers/image-spec/specs-go/v1"
	"oras.land/oras-go/v2/content"
)

// blob is a part of an image.
type blob struct {
	descriptor oci.Descriptor
	data       []byte
}

func newBlob(mediaType string, data []byte) blob {
	return blob{content.NewDescriptorFromBytes(mediaType, data), data}
}

// image is in memory, where it takes about 45 MB, and a killed run leaves nothing of it.
type image struct{ layer, config, manifest blob }

// pack makes an image that has only the binary. It records no time and no owner, so the same binary gives the
// same digest.
func pack(binary, arch string) (image, error) {
	layer, unpacked, err := packLayer(binary)
	if err != nil {
		return image{}, err
	}
	config, err := json.Marshal(oci.Image{
		Platform: oci.Platform{OS: "linux", Architecture: arch},
		Config:   oci.ImageConfig{User: "1000:1000", Entrypoint: []string{"/bastide"}},
		RootFS:   oci.RootFS{Type: "layers", DiffIDs: []digest.Digest{unpacked}},
	})
	if err != nil {
		return image{}, err
	}
	packed := image{layer: layer, config: newBlob(oci.MediaTypeImageConfig, config)}
	manifest, err := json.Marshal(oci.Manifest{
		Versioned: specs.Versioned{SchemaVersion: 2}, MediaType: oci.MediaTypeImageManifest,
		Config: packed.config.descriptor, Layers: []oci.Descriptor{layer.descriptor},
	})
	packed.manifest = newBlob(oci.MediaTypeImageManifest, manifest)
	return packed, err
}

func packLayer(binary string) (layer blob, unpacked digest.Digest, err error) {
	file, err := os.Open(binary)
	if err != nil {
		return blob{}, "", err
	}
	defer func() { _ = file.Close() }()
	stat, err := file.Stat()
	if err != nil {
		return blob{}, "", err
	}
	compressed := bytes.NewBuffer(make([]byte, 0, stat.Size()/2))
	zip, err := gzip.NewWriterLevel(compressed, gzip.BestSpeed)
	if err != nil {
		return blob{}, "", err
	}
	sum := digest.SHA256.Digester()
	archive := tar.NewWriter(io.MultiWriter(zip, sum.Hash()))
	if err := archive.WriteHeader(&tar.Header{Name: "bastide", Mode: 0o755, Size: stat.Size()}); err != nil {
		return blob{}, "", err
	}
	if _, err := io.Copy(archive, file); err != nil {
		return blob{}, "", err
	}
	if err := errors.Join(archive.Close(), zip.Close()); err != nil {
		return blob{}, "", err
	}
	return newBlob(oci.MediaTypeImageLayerGzip, compressed.Bytes()), sum.Digest(), nil
}
