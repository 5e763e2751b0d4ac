#!/usr/bin/env bash
# Builds the initramfs of a Talos guest from Talos's own programs and Debian's, in the layout of Talos's Dockerfile.
#
#   tools/guest/system.sh DEBIAN TALOS_SOURCE MACHINED INIT OUTFILE
set -euo pipefail
umask 022

debian=$1 talos=$2 machined=$3 init=$4 out=$5
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
root=$scratch/root early=$scratch/early
libs=usr/lib/x86_64-linux-gnu

# add_library PATH copies a file to the same place in the root, unless it is there.
add_library() {
	local to=$root${1#"$debian"}
	[[ -e $to ]] || install -D "$1" "$to"
}

# add_program NAME copies one of Debian's programs with its libraries.
add_program() {
	local file library
	file=$(find "$debian"/usr/{bin,sbin} -type f -name "$1" -print -quit)
	install "${file:?Debian has no $1}" "$root/usr/bin"
	for library in $("$debian/$libs/ld-linux-x86-64.so.2" --library-path "$debian/$libs:$debian/$libs/systemd" \
		--list "$file" | grep -oE '=> /[^ ]+' | cut -c4-); do
		add_library "$library"
	done
}

# add_links TARGET NAME… gives a program more names.
add_links() {
	local name
	for name in "${@:2}"; do ln -s "$1" "usr/bin/$name"; done
}

add_folders() {
	mkdir -p proc sys dev run tmp var system mnt .extra boot/EFI opt/containerd/{bin,lib} \
		etc/{containerd,cri/conf.d/hosts,cni/net.d,kubernetes/manifests,ssl/certs,iscsi,nvme,lvm} \
		etc/selinux/targeted/contexts/files usr/{bin,etc,lib64,libexec/kubernetes,share/spdx,share/xfsprogs/mkfs} \
		usr/lib/{firmware,udev/rules.d,systemd/network} usr/local/{share,lib/kubelet/credentialproviders}
	ln -s usr/bin usr/lib usr/lib64 .
	ln -s usr/bin sbin
	ln -s bin usr/sbin
	ln -s "/$libs/ld-linux-x86-64.so.2" usr/lib64
	touch etc/extensions.yaml etc/selinux/targeted/contexts/files/file_contexts usr/lib/udev/hwdb.bin
	# Talos 1.13 mounts its own files over these. Later versions create them.
	if grep -q 'touch /rootfs/etc/.*resolv.conf' "$talos/Dockerfile"; then
		touch etc/{resolv.conf,hosts,machine-id,ssl/certs/ca-certificates.crt,iscsi/initiatorname.iscsi,nvme/host{id,nqn}} \
			etc/cri/conf.d/{cri.toml,01-registries.part,20-customization.part,base-spec.json}
	fi
}

add_programs() {
	local name
	for name in udevadm kmod cryptsetup dmsetup lvm mkfs.xfs xfs_growfs xfs_repair mkfs.fat xtables-nft-multi nft \
		containerd containerd-shim-runc-v2 runc; do
		add_program "$name"
	done
	for name in libkmod.so.2 libzstd.so.1 liblzma.so.5 libgcc_s.so.1; do # loaded on demand
		add_library "$debian/$libs/$name"
	done
	install "$machined" usr/bin/init
	install "$debian/usr/bin/busybox" usr/bin
	add_links init poweroff shutdown reboot dashboard sandboxd
	add_links udevadm systemd-udevd
	add_links kmod modprobe
	add_links mkfs.fat mkfs.vfat
	add_links xtables-nft-multi iptables ip6tables
	cp -a "$debian/usr/lib/modules" usr/lib
	install -D -t opt/cni/bin "$debian"/usr/lib/cni/{bridge,host-local,loopback,portmap}

	# The usual key derivation can take minutes under emulation. Talos accepts only argon2.
	mv usr/bin/cryptsetup usr/libexec
	cat >usr/bin/cryptsetup <<-'END'
		#!/usr/bin/busybox sh
		case " $* " in
		*" luksFormat "*) set -- "$@" --pbkdf argon2id --pbkdf-force-iterations 4 --pbkdf-memory 32 ;;
		esac
		exec /usr/libexec/cryptsetup "$@"
	END
	chmod +x usr/bin/cryptsetup
}

add_settings() {
	cp "$debian"/usr/lib/udev/rules.d/*-{udev-default,block,persistent-storage,dm,dm-notify,drivers,net-setup-link}.rules \
		"$talos"/hack/udevd/*.rules usr/lib/udev/rules.d
	cp "$talos/hack/udevd/99-default.link" usr/lib/systemd/network
	cp "$talos/hack/lvm.conf" etc/lvm
	cp "$talos/hack/nfsmount.conf" etc
	cp "$debian/usr/share/xfsprogs/mkfs/lts_6.12.conf" usr/share/xfsprogs/mkfs/lts_6.18.conf
	printf 'NAME="Talos"\nID=talos\nVERSION_ID=%s\n' "${talos##*@}" >etc/os-release
	# Debian's containerd does not read the syntax of Talos's settings.
	printf 'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]\n' \
		>etc/containerd/config.toml
	cat >etc/cri/containerd.toml <<-'END'
		version = 2
		[plugins."io.containerd.grpc.v1.cri"]
		sandbox_image = "registry.k8s.io/pause:3.10.1"
		registry.config_path = "/etc/cri/conf.d/hosts"
		cni.bin_dir = "/opt/cni/bin"
		[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
		runtime_type = "io.containerd.runc.v2"
		base_runtime_spec = "/etc/cri/conf.d/base-spec.json"
		options.SystemdCgroup = false
	END
	echo 'version = 3' >etc/cri/conf.d/00-base.part
	# qemu hands over the certificate authority of the simulated internet, so the configuration needs no patch.
	ln -s /sys/firmware/qemu_fw_cfg/by_name/opt/bastide/authority/raw usr/etc/ca-certificates
}

# early_init prints the first program. It loads the modules that Talos's own kernel has built in.
early_init() {
	local file name
	echo '#!/busybox sh'
	PATH=$PATH:/usr/sbin:/sbin modprobe -C /dev/null -d "$debian/usr" -S "$(ls "$debian/usr/lib/modules")" --show-depends -a \
		loop squashfs overlay efivarfs configfs virtio_pci virtio_blk virtio_net xfs vfat nls_cp437 nls_ascii nls_utf8 \
		dm_crypt nf_tables br_netfilter nf_conntrack qemu_fw_cfg | awk '$1 == "insmod" && !seen[$2]++ { print $2 }' |
		while read -r file; do
			name=$(basename "$file" .xz)
			xz -dc "$file" >"$early/$name"
			echo "/busybox insmod /$name"
		done
	echo '/busybox ip link set lo up' # or Talos's DNS controller fails in a loop, which slows the boot
	echo 'exec /talos-init'
}

mkdir -p "$root" "$early"/{proc,sys,dev,root}
cd "$root"
add_folders
add_programs
add_settings
cd "$early"
mksquashfs "$root" rootfs.sqsh -comp lz4 -all-root -no-xattrs -quiet -no-progress
install "$debian/usr/bin/busybox" busybox
install "$init" talos-init
early_init >init
chmod +x init
find . | cpio --quiet -o -H newc -R 0:0 >"$out"
