#!/usr/bin/env bash
# Gets what real nodes of the simulated region run and Debian or Ubuntu build: containerd, runc and the
# plug-ins that connect containers.
# The packages are unpacked and not installed: containerd would start as a service of this machine.
#
#   tools/debian.sh [OUTDIR]
#
# Without OUTDIR the programs go where tools/build.sh puts its own.
set -euo pipefail

out=${1:-${BASTIDE_CACHE:-$HOME/.cache/bastide}/bin}
programs=(containerd containerd-shim-runc-v2 runc cni/bridge cni/host-local cni/loopback cni/portmap)
mkdir -p "$out"
out=$(cd "$out" && pwd)
if ! (cd "$out" && ls "${programs[@]}" >/dev/null 2>&1); then
	command -v apt-get >/dev/null || {
		echo "debian.sh: this is no Debian or Ubuntu; put ${programs[*]} into $out, or install them" >&2
		exit 1
	}
	scratch=$(mktemp -d)
	trap 'rm -rf "$scratch"' EXIT
	cd "$scratch"
	get() { apt-get -qq -o APT::Sandbox::User="$(id -un)" download containerd runc containernetworking-plugins >&2; }
	get || { apt-get -qq update && get; } || {
		echo "debian.sh: the packages were not downloaded, as said above" >&2
		exit 1
	}
	for package in *.deb; do
		dpkg -x "$package" .
	done
	install usr/bin/containerd usr/bin/containerd-shim-runc-v2 "$(find usr -type f -path "*bin/runc")" "$out"
	mkdir -p "$out/cni"
	install usr/lib/cni/{bridge,host-local,loopback,portmap} "$out/cni"
fi
printf "$out/%s\n" "${programs[@]}"
exit
