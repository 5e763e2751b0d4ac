//go:build linux

package metal

import (
	"maps"
	"strings"

	"bastide/internal/sim/pod"
	"bastide/internal/sim/podnetwork"
)

// images are those that nodes can pull, by the last part of their names.
func (o Options) images() map[string]image {
	out, version := map[string]image{}, kubernetes(o.Programs)
	for _, name := range []string{"kubelet", "etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy"} {
		at := "/usr/local/bin/" + name
		one := image{entry: []string{at}, files: map[string]string{at: o.Programs[name]}}
		if name != "etcd" {
			one.tag = version
		}
		out[name] = one
	}
	maps.Copy(out["kubelet"].files, map[string]string{"/usr/local/bin/kubelet": o.Self, realKubelet: o.Programs["kubelet"],
		"/usr/bin/mount": o.Programs["mount"], "/usr/bin/umount": o.Programs["umount"]})
	out["kube-proxy"].files["/usr/sbin/nft"] = o.Programs["nft"]
	out["flannel"] = image{entry: []string{"/opt/bin/flanneld"}, files: map[string]string{
		"/opt/bin/flanneld": o.Self, "/usr/bin/cp": o.Programs["cp"], "/usr/sbin/ip": o.Programs["ip"],
		"/usr/sbin/nft": o.Programs["nft"]}}
	out["pause"] = image{entry: []string{"/usr/bin/sleep", "infinity"}, files: map[string]string{"/usr/bin/sleep": o.Programs["sleep"]}}
	out["cilium"], out["operator-generic"] = o.cilium(), o.cilium()
	maps.Copy(out, o.realCilium())
	links := map[string]string{}
	for _, name := range pod.Names() {
		links["/usr/bin/"+name] = "/usr/bin/bastide"
		out[name] = image{entry: []string{"/usr/bin/" + name}, files: map[string]string{"/usr/bin/bastide": o.Self}, links: links, alike: true}
	}
	maps.Copy(out, o.workloads())
	if file := o.Programs["coredns"]; file != "" {
		out["coredns"] = image{entry: []string{"/coredns"}, files: map[string]string{"/coredns": file}}
	}
	return out
}

// cilium is one image for all programs that the region plays.
func (o Options) cilium() image {
	const program = "/usr/bin/bastide"
	it := image{entry: []string{program}, links: map[string]string{"/bin/bash": program}, files: map[string]string{program: o.Self,
		"/usr/sbin/ip": o.Programs["ip"], "/usr/sbin/nft": o.Programs["nft"], "/usr/local/bin/kube-proxy": o.Programs["kube-proxy"]}}
	for _, name := range podnetwork.CiliumPrograms {
		folder := "/usr/bin/"
		if strings.HasSuffix(name, ".sh") {
			folder = "/"
		}
		it.links[folder+name] = program
	}
	return it
}
