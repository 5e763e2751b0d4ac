//go:build linux && soak

package metal

import (
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"time"
)

// ServeImage serves one image by plain HTTP, as a mirror of its registry. Its only layer is a tar file, which stays
// uncompressed because unpacking is slow under emulation.
func (n *GuestNetwork) ServeImage(at netip.AddrPort, reference, layerFile string) (stop func(), err error) {
	content, err := os.ReadFile(layerFile)
	if err != nil {
		return nil, err
	}
	g := newRegistry(nil, nil)
	digest := g.put(content)
	config := encode(object{"architecture": "amd64", "os": "linux",
		"rootfs": object{"type": "layers", "diff_ids": []string{digest}}})
	_, name, _ := strings.Cut(reference, "/")
	g.tagged[name] = g.put(encode(object{"schemaVersion": 2, "mediaType": manifestType,
		"config": object{
			"mediaType": "application/vnd.oci.image.config.v1+json", "digest": g.put(config), "size": len(config)},
		"layers": []object{
			{"mediaType": "application/vnd.oci.image.layer.v1.tar", "digest": digest, "size": len(content)}}}))

	var listener net.Listener
	err = n.space.inside(func() (err error) {
		listener, err = net.Listen("tcp4", at.String())
		return err
	})
	if err != nil {
		return nil, err
	}
	server := &http.Server{Handler: g, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }() // it ends with stop
	return func() { _ = server.Close() }, nil
}
