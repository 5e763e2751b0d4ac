#!/usr/bin/env bash
# Unpacks Debian 13's kernel, boot loader and programs for a Talos guest, and its qemu, into a folder. Nothing is installed.
#
#   tools/guest/packages.sh FOLDER
#
# The packages come from the mirror of Debian that apt uses on this machine, or from DEBIAN_MIRROR.
set -euo pipefail

out=${1:?usage: tools/guest/packages.sh FOLDER}
packages=(udev systemd-boot-efi cryptsetup-bin dmsetup lvm2 xfsprogs dosfstools kmod iptables nftables containerd runc
	containernetworking-plugins busybox-static squashfs-tools qemu-system-x86)
[[ $(cat "$out/.packages" 2>/dev/null) != "${packages[*]}" ]] || exit 0

mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)}
[[ -n $mirror ]] || {
	echo 'packages.sh: apt knows no mirror of Debian. Run `apt-get update`, or set DEBIAN_MIRROR to the URL of one.' >&2
	exit 1
}
mkdir -p "$(dirname "$out")"
scratch=$(realpath "$(mktemp -d "$out.XXXXXX")")
trap 'rm -rf "$scratch"' EXIT
mkdir -p "$scratch"/{lists/partial,archives/partial,none,tree}
touch "$scratch/status"
for suite in trixie trixie-backports; do
	echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg target=Packages] $mirror $suite main"
done >"$scratch/sources.list"
own=(-o "Dir::Etc::SourceList=$scratch/sources.list" -o "Dir::Etc::SourceParts=$scratch/none" -o "Dir::State=$scratch"
	-o "Dir::State::status=$scratch/status" -o "Dir::Cache=$scratch" -o "APT::Sandbox::User=$(id -un)"
	-o APT::Architecture=amd64 -o APT::Architectures=amd64)
apt-get "${own[@]}" -qq --error-on=any update
apt-get "${own[@]}" -qq --download-only --no-install-recommends install "${packages[@]}"

# Talos's own kernel is a 6.18. Backports may drop that series.
kernels=$(apt-cache "${own[@]}" pkgnames linux-image- | grep -E '^linux-image-[0-9].*-cloud-amd64$' | sort -V)
kernel=$({ grep -F -- -6.18. <<<"$kernels" || echo "$kernels"; } | tail -1)
echo "the guest's kernel is $kernel" >&2
# Newer kernels are divided into several packages.
mapfile -t parts < <(apt-cache "${own[@]}" depends "$kernel" | grep -oE 'linux-(binary|modules)-[0-9][^ >]*')
(cd "$scratch/archives" && apt-get "${own[@]}" -qq download "$kernel" "${parts[@]}")

for package in "$scratch"/archives/*.deb; do
	dpkg -x "$package" "$scratch/tree"
done
PATH=$PATH:/usr/sbin:/sbin depmod -b "$scratch/tree/usr" "${kernel#linux-image-}"
echo "${packages[*]}" >"$scratch/tree/.packages"
rm -rf "$out"
mv "$scratch/tree" "$out"
