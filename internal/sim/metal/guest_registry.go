//go:build linux && soak

package metal

import (
	"maps"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path"
	"strings"
	"time"
)

// addLayer adds an image whose only layer is a tar file. It stays uncompressed, because unpacking is slow under
// emulation.
func (g *registry) addLayer(name, layerFile string) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.tagged[name] != "" {
		return nil
	}

	content, err := os.ReadFile(layerFile)
	if err != nil {
		return err
	}

	digest := g.put(content)
	config := encode(object{"architecture": "amd64", "os": "linux",
		"rootfs": object{"type": "layers", "diff_ids": []string{digest}}})
	g.tagged[name] = g.put(encode(object{"schemaVersion": 2, "mediaType": manifestType,
		"config": object{
			"mediaType": "application/vnd.oci.image.config.v1+json", "digest": g.put(config), "size": len(config)},
		"layers": []object{
			{"mediaType": "application/vnd.oci.image.layer.v1.tar", "digest": digest, "size": len(content)}}}))
	return nil
}

// guestImages returns the images of real nodes, without the wrappers that protect this machine's kernel.
func (o Options) guestImages() map[string]image {
	all := o.images()

	kubelet := all["kubelet"]
	kubelet.files[kubelet.entry[0]] = o.Programs["kubelet"]
	delete(kubelet.files, realKubelet)
	kubelet.links = map[string]string{"/var/run": "../run"}
	all["kubelet"] = kubelet

	if agent, built := all[path.Base(CiliumImage)]; built {
		agent.texts = maps.Clone(agent.texts)
		agent.texts["/usr/bin/cilium-agent"] = `#!/bin/bash
exec -a cilium-agent /usr/libexec/cilium-agent "$@" --disable-envoy-version-check
`
		delete(agent.files, "/usr/bin/clang-19")
		agent.texts["/usr/bin/clang-19"] = guestClang
		agent.files["/usr/bin/cat"] = "/usr/bin/cat"
		all[path.Base(CiliumImage)] = agent
	}
	return all
}

// ServeImage serves one image by plain HTTP, as a mirror of its registry.
func (n *GuestNetwork) ServeImage(at netip.AddrPort, reference, layerFile string) (stop func(), err error) {
	g := newRegistry(nil, nil)
	_, name, _ := strings.Cut(reference, "/")
	if err := g.addLayer(name, layerFile); err != nil {
		return nil, err
	}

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
