#!/usr/bin/env bash
# Builds a Talos system with Talos's own imager, and prints the folder that has it.
#
#   tools/guest/build.sh 1.13|1.14 [FIRST_CONFIG [SCHEMATIC]]
#
# FIRST_CONFIG is the text of the configuration that the image has until it gets one. The folder has disk.raw, the qemu
# that runs it, and installer.tar, which is the only layer of the installer's image. A system of the same parts is kept.
# SCHEMATIC is the text that the system reports as its schematic, as those of the Image Factory do. It is not applied.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
case ${1:-} in
1.13) suffix= ;;
1.14) suffix=-1.14 ;;
*) echo 'usage: tools/guest/build.sh 1.13|1.14 [FIRST_CONFIG [SCHEMATIC]]' >&2 && exit 2 ;;
esac
first_config=${2:-}
schematic=${3:-$'customization: {}\n'}
tools=$(realpath -m "${BASTIDE_TOOLS:-${BASTIDE_CACHE:-$HOME/.cache/bastide}/bin}")
cache=$(dirname "$tools")/guest
debian=$cache/debian
efi=$debian/usr/lib/systemd/boot/efi
out=$cache/$1-$(sha256sum <<<"$first_config$schematic" | cut -c1-8)

mkdir -p "$cache"
exec 8>"$cache/.lock"
flock 8
"$here/../build.sh" {machined,talos-init,installer}"$suffix" "$tools" >/dev/null
"$here/packages.sh" "$debian" >&2
print=$(cat "$here"/*.sh "$tools"/.{machined,talos-init,installer}"$suffix".built "$debian"/boot/config-* | sha256sum)
if [[ $(cat "$out/.built" 2>/dev/null) == "$print" ]]; then
	echo "$out"
	exit
fi

scratch=$cache/.build
rm -rf "$scratch"
mkdir -p "$scratch"/{bin,out}
trap 'rm -rf "$scratch"' EXIT
talos=$(cd "$here/../machined$suffix" && go mod download github.com/siderolabs/talos &&
	go list -m -f '{{.Dir}}' github.com/siderolabs/talos)
cd "$scratch"

# launcher FILE PROGRAM ARGUMENT… writes a script that runs a program of Debian 13 with its own libraries.
launcher() {
	local libs=$debian/usr/lib/x86_64-linux-gnu
	local words=(env "QEMU_MODULE_DIR=$libs/qemu" "$libs/ld-linux-x86-64.so.2" --library-path "$libs" "$debian/usr/bin/$2" "${@:3}")
	printf '#!/bin/bash\nexec %s "$@"\n' "${words[*]@Q}" >"$1"
	chmod +x "$1"
}

# Debian 12's qemu emulates AES slowly and SHA not at all, which matters for each byte of an image.
launcher out/qemu qemu-system-x86_64 -L "$debian/usr/share/qemu"

# The installer is the imager when it has that name. It needs a newer mksquashfs than Debian 12 has.
ln -s "$tools/installer$suffix" bin/imager
launcher bin/mksquashfs mksquashfs
PATH=$scratch/bin:$PATH:/usr/sbin:/sbin

mkdir -p schematic/rootfs
cat >schematic/manifest.yaml <<END
version: v1alpha1
metadata:
  name: schematic
  version: "$(printf %s "$schematic" | sha256sum | cut -d' ' -f1)"
  compatibility: {talos: {version: ">= 1.0.0"}}
  extraInfo: |
    ${schematic//$'\n'/$'\n    '}
END
tar -C schematic -cf schematic.tar manifest.yaml rootfs

# image OUTPUT runs the imager. The kubelet demands oops=panic, which is the default in Talos's own kernel.
# The second line of kernel arguments saves time under emulation. With precise timers, each Go program would interrupt
# the guest thousands of times a second.
image() {
	imager --output "$scratch" - >imager.log 2>&1 <<END || { cat imager.log >&2 && exit 1; }
arch: amd64
platform: metal
secureboot: false
version: ${talos##*@}
customization:
  extraKernelArgs: [console=ttyS0, -selinux, selinux=0, oops=panic, talos.dashboard.disabled=1,
    pti=off, mitigations=off, init_on_alloc=0, cryptomgr.notests, highres=off, preempt=none, nowatchdog]
  embeddedMachineConfiguration: |
    ${first_config//$'\n'/$'\n    '}
input:
  kernel: {path: "$(echo "$debian"/boot/vmlinuz-*)"}
  initramfs: {path: "$scratch/initramfs"}
  sdStub: {path: "$efi/linuxx64.efi.stub"}
  sdBoot: {path: "$efi/systemd-bootx64.efi"}
  systemExtensions: [{tarballPath: "$scratch/schematic.tar"}]
output: {outFormat: raw, $1}
END
}

"$here/system.sh" "$debian" "$talos" "$tools/machined$suffix" "$tools/talos-init$suffix" "$scratch/initramfs" >&2
image 'kind: image, imageOptions: {diskSize: 1306525696, diskFormat: raw, bootloader: sd-boot}'
cp --sparse=always metal-amd64.raw out/disk.raw
image 'kind: uki'
install -D metal-amd64-uki.efi layer/usr/install/amd64/vmlinuz.efi
install -D "$efi/systemd-bootx64.efi" layer/usr/install/amd64/systemd-boot.efi
install -D "$tools/installer$suffix" layer/bin/installer
tar -C layer --owner=0 --group=0 -cf out/installer.tar bin usr
echo "$print" >out/.built
rm -rf "$out"
mv out "$out"
echo "$out"
