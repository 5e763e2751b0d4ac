#!/usr/bin/env bash
# Checks that this machine has what a target of make needs, before that target starts.
#
#   tools/needs.sh build|quick|rehearse|test|soak|cilium|disks
#   tools/needs.sh history COMMIT
#   tools/needs.sh fingerprint TOOL…   prints a digest that changes with what make test-all uses outside the checkout
#
# On Debian and Ubuntu, root installs what is missing. Everywhere else the script names it and fails.
set -euo pipefail
cd "$(dirname "$0")/.."

fail() {
	echo "$*" >&2
	exit 1
}

need_go() {
	local wanted
	wanted=$(sed -n 's/^go //p' go.mod)
	command -v go >/dev/null || fail "Go is not installed, or not in PATH. Install Go $wanted or later: https://go.dev/doc/install"
	# Go compares its version with go.mod, and gets a newer toolchain if it may.
	go list -m >/dev/null || fail "This Go cannot build bastide, as it says above. Install Go $wanted or later: https://go.dev/doc/install"
}

need_linux() {
	[[ $(uname) == Linux ]] || fail "The simulated region needs Linux. Use a container or a virtual machine: see docs/install.md."
}

need_guest_host() {
	[[ $(uname -m) == x86_64 ]] && has apt-get || fail "The guest is built from Debian's packages for x86_64. Use such a machine with apt."
	[[ $(id -u) == 0 && -c /dev/net/tun ]] || fail "The guest's network needs root and /dev/net/tun. Run this as root on a machine that has that device."
}

need_commit() {
	git cat-file -e "$1^{commit}" 2>/dev/null ||
		fail "This checkout lacks commit $1, and the linter needs it to tell new code from old. Run \`git fetch --unshallow\`, or clone the repository."
}

has() {
	case $1 in
	gcc) echo '#include <stdlib.h>' | gcc -E - >/dev/null 2>&1 ;;
	OVMF) [[ -f /usr/share/OVMF/OVMF_CODE_4M.fd ]] ;;
	debian-archive-keyring) [[ -f /usr/share/keyrings/$1.gpg ]] ;;
	nss_wrapper) compgen -G '/usr/lib/*/libnss_wrapper.so' >/dev/null ;;
	initdb) command -v initdb >/dev/null || compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null ;;
	*) PATH=$PATH:/usr/sbin:/sbin command -v "$1" >/dev/null ;;
	esac
}

# need_programs PROGRAM=PACKAGE,PACKAGE...
need_programs() {
	local pair list package programs=() packages=() services=()
	for pair in "$@"; do
		if ! has "${pair%=*}"; then
			IFS=, read -ra list <<<"${pair#*=}"
			programs+=("${pair%=*}") packages+=("${list[@]}")
		fi
	done
	[[ ${#programs[@]} -gt 0 ]] || return 0
	# Debian would start these on all addresses, and tests need only their programs.
	for package in "${packages[@]}"; do
		command -v systemctl >/dev/null || break
		case $package in
		prometheus* | docker-registry) services+=("$package.service") ;;
		bind9) services+=(named.service) ;;
		openssh-server) services+=(ssh.service ssh.socket) ;;
		esac
	done
	if [[ $(id -u) != 0 ]] || ! command -v apt-get >/dev/null; then
		fail "This machine lacks ${programs[*]}, and nothing was started. On Debian or Ubuntu, run:
  ${services[*]:+sudo systemctl mask ${services[*]} && }sudo apt-get update && sudo apt-get install --no-install-recommends ${packages[*]}"
	fi
	echo "installing ${packages[*]}" >&2
	[[ ${#services[@]} == 0 ]] || systemctl mask --quiet "${services[@]}"
	apt-get update -qq
	DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${packages[@]}"
}

base=(flock=util-linux sha256sum=coreutils)
cluster=(gcc=gcc,libc6-dev busybox=busybox-static git=git ssh=openssh-client curl=curl zstd=zstd xz=xz-utils blkid=util-linux qemu-img=qemu-utils initdb=postgresql python3=python3 age-keygen=age)
soak=(ip=iproute2 nft=nftables busybox=busybox-static jq=jq barman-cloud-wal-archive=barman-cli-cloud chromium=chromium prometheus-alertmanager=prometheus-alertmanager promtool=prometheus
	restic=restic rclone=rclone named=bind9 docker-registry=docker-registry skopeo=skopeo sshd=openssh-server nss_wrapper=libnss-wrapper)
disks=(qemu-img=qemu-utils OVMF=ovmf ip=iproute2 nft=nftables busybox=busybox-static cpio=cpio depmod=kmod
	mkfs.vfat=dosfstools mcopy=mtools zstd=zstd xz=xz-utils debian-archive-keyring=debian-archive-keyring)

# fingerprint TOOL… goes by size and time of change, as Go's cache does for the files of the checkout.
fingerprint() {
	local name
	for name in "$@" "${base[@]%=*}" "${cluster[@]%=*}" sh bash; do
		PATH=${BASTIDE_TOOLS:-}:$PATH:/usr/sbin:/sbin command -v "$name" || true
	done | {
		xargs -d '\n' stat -Lc '%n %s %y' /usr/lib/postgresql/*/bin/postgres "${BASTIDE_TEST_RECORDINGS:-/dev/null}"/{recordings,tools}/*.* 2>/dev/null || true
	} | sha256sum | cut -c1-16
}

case ${1:-} in
fingerprint) fingerprint "${@:2}" ;;
build) need_go ;;
quick) need_linux; need_go ;;
rehearse) need_linux; need_go; need_programs "${base[@]}" ;;
test) need_linux; need_go; need_programs "${base[@]}" "${cluster[@]}" ;;
soak) need_linux; need_go; need_programs "${base[@]}" "${cluster[@]}" "${soak[@]}" ;;
cilium) need_linux; need_go; need_programs clang-19=clang-19 xtables-nft-multi=iptables ipset=ipset ;;
disks) need_linux; need_go; need_programs "${base[@]}" "${disks[@]}"; need_guest_host ;;
history) need_commit "$2" ;;
*) fail "usage: tools/needs.sh build|quick|rehearse|test|soak|cilium|disks, or history COMMIT" ;;
esac
