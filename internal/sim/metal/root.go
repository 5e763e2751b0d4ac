//go:build linux

package metal

import (
	"debug/buildinfo"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// programs are those in a node's root file system, by path. Debian's come with their
// shared libraries.
var programs = map[string]string{
	"containerd": "usr/bin/containerd", "containerd-shim-runc-v2": "usr/bin/containerd-shim-runc-v2", "runc": "usr/bin/runc",
	"cni/bridge": "usr/lib/cni/bridge", "cni/host-local": "usr/lib/cni/host-local", "cni/loopback": "usr/lib/cni/loopback", "cni/portmap": "usr/lib/cni/portmap",
}

const criSettings = "etc/cri/containerd.toml"

// files are those that Talos needs in addition to its programs. Talos's settings for
// containerd have the newest syntax; these mean the same in an older one.
var files = map[string]string{
	"usr/etc/in-container": "",
	"etc/containerd/config.toml": `version = 2
disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt", "io.containerd.internal.v1.tracing", "io.containerd.tracing.processor.v1.otlp"]
`,
	criSettings: `version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "registry.k8s.io/pause:3.10.1"
restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".registry]
config_path = "/etc/cri/conf.d/hosts"
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
base_runtime_spec = "/` + baseSpecFile + `"
`,
	"etc/cri/conf.d/00-base.part": "version = 3\n",
	"etc/resolv.conf":             "nameserver 1.1.1.1\n",
	"etc/extensions.yaml":         "", "etc/hosts": "", "etc/machine-id": "", "etc/cri/conf.d/cri.toml": "", "etc/cri/conf.d/01-registries.part": "",
	"etc/cri/conf.d/20-customization.part": "", "etc/cri/conf.d/base-spec.json": "", "etc/iscsi/initiatorname.iscsi": "", "etc/nvme/hostid": "", "etc/nvme/hostnqn": "",
	"etc/nfsmount.conf": "", "etc/ssl/certs/ca-certificates.crt": "",
}

// folders are mount points and folders for files.
var folders = strings.Fields(`proc sys dev run tmp var system opt mnt boot/EFI etc/cri/conf.d/hosts etc/cni/net.d etc/kubernetes/manifests etc/ssl/certs
	etc/selinux/targeted/contexts/files usr/libexec/kubernetes usr/local/lib/kubelet/credentialproviders usr/lib/modules usr/bin lib lib64`)

// buildRoot creates the root file system of all nodes with one machined.
func buildRoot(root, machined string, opt Options, authority []byte) error {
	if err := os.RemoveAll(root); err != nil {
		return err
	}
	for _, d := range folders {
		if err := os.MkdirAll(filepath.Join(root, d), 0o755); err != nil {
			return err
		}
	}
	built, err := buildinfo.ReadFile(opt.Programs[machined])
	if err != nil {
		return err
	}
	texts := maps.Clone(files)
	texts[authorityFile] = string(authority)
	texts[baseSpecFile] = baseSpec()
	texts["etc/os-release"] = fmt.Sprintf("NAME=\"Talos\"\nID=talos\nVERSION_ID=%[1]s\nPRETTY_NAME=\"Talos (%[1]s)\"\n", built.Main.Version)
	for name, text := range texts {
		if err := errors.Join(os.MkdirAll(filepath.Join(root, filepath.Dir(name)), 0o755), os.WriteFile(filepath.Join(root, name), []byte(text), 0o644)); err != nil {
			return err
		}
	}
	for link, to := range map[string]string{"bin": "usr/bin", "sbin": "usr/bin", "usr/sbin": "bin"} {
		if err := os.Symlink(to, filepath.Join(root, link)); err != nil {
			return err
		}
	}
	for to, from := range map[string]string{"usr/bin/init": opt.Programs[machined], "usr/lib/cni/flannel": opt.Self} {
		if err := copyFile(from, filepath.Join(root, to)); err != nil {
			return err
		}
	}
	for name, to := range programs {
		if err := copyFile(opt.Programs[name], filepath.Join(root, to)); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		for _, library := range linked(opt.Programs[name]) {
			if err := copyFile(library, filepath.Join(root, library)); err != nil {
				return fmt.Errorf("a library of %s: %w", name, err)
			}
		}
	}
	for _, name := range GVisorPrograms {
		if file := opt.Programs[name]; file != "" {
			err = errors.Join(err, copyFile(file, filepath.Join(root, "usr/bin", name)))
		}
	}
	more, links := opt.ciliumRoot()
	for to, from := range more {
		err = errors.Join(err, copyFile(from, filepath.Join(root, to)))
	}
	for link, to := range links {
		err = errors.Join(err, os.Symlink(to, filepath.Join(root, link)))
	}
	return err
}

// linked are a program's shared libraries and its loader. ldd names no loader for a program without libraries.
func linked(program string) []string {
	file, err := elf.Open(program)
	if err != nil { // it is no program
		return nil
	}
	_ = file.Close() // it was only read

	out, _ := exec.Command("ldd", program).Output() // it fails for a static program
	return slices.DeleteFunc(append(strings.Fields(string(out)), loader(program)), func(word string) bool {
		return !strings.HasPrefix(word, "/")
	})
}

// loader is the ELF interpreter that a program asks for, if it does.
func loader(program string) string {
	file, err := elf.Open(program)
	if err != nil {
		return ""
	}
	defer func() { _ = file.Close() }()
	section := file.Section(".interp")
	if section == nil {
		return ""
	}
	path, _ := section.Data() // an unreadable program fails when it starts
	return strings.TrimRight(string(path), "\x00")
}

// copyFile links a file, or copies it from another file system.
func copyFile(from, to string) error {
	from, err := filepath.EvalSymlinks(from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	if err := os.Link(from, to); err == nil || os.IsExist(err) {
		return nil
	}
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o755)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}
