//go:build linux

package metal

import "strings"

// Files in a node's root file system.
const (
	authorityFile = "usr/etc/ca-certificates"
	baseSpecFile  = "usr/etc/base-spec.json"
)

// baseSpec is what containerd begins each container of a pod with: its usual settings, and the region's certificate
// authority in a folder that Go programs read. So an image that the region did not build trusts the region too.
func baseSpec() string {
	mount := func(kind, source, at, options string) object {
		return object{"type": kind, "source": source, "destination": at, "options": strings.Fields(options)}
	}
	capabilities := strings.Fields(`CAP_AUDIT_WRITE CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_FSETID CAP_KILL CAP_MKNOD
		CAP_NET_BIND_SERVICE CAP_NET_RAW CAP_SETFCAP CAP_SETGID CAP_SETPCAP CAP_SETUID CAP_SYS_CHROOT`)
	return string(encode(object{
		"ociVersion": "1.0.2",
		"root":       object{"path": "rootfs"},
		"process": object{"cwd": "/", "noNewPrivileges": true,
			"capabilities": object{"bounding": capabilities, "permitted": capabilities, "effective": capabilities}},
		"linux": object{ // the kubelet adds the masked and the read-only paths
			"resources":  object{"devices": []object{{"allow": false, "access": "rwm"}}},
			"namespaces": []object{{"type": "pid"}, {"type": "ipc"}, {"type": "uts"}, {"type": "mount"}, {"type": "network"}},
		},
		"mounts": []object{
			mount("proc", "proc", "/proc", "nosuid noexec nodev"),
			mount("tmpfs", "tmpfs", "/dev", "nosuid strictatime mode=755 size=65536k"),
			mount("devpts", "devpts", "/dev/pts", "nosuid noexec newinstance ptmxmode=0666 mode=0620 gid=5"),
			mount("tmpfs", "shm", "/dev/shm", "nosuid noexec nodev mode=1777 size=65536k"),
			mount("mqueue", "mqueue", "/dev/mqueue", "nosuid noexec nodev"),
			mount("sysfs", "sysfs", "/sys", "nosuid noexec nodev ro"),
			mount("bind", "/"+authorityFile, "/etc/pki/tls/certs/simulated-region.pem", "bind ro"),
		},
	}))
}
