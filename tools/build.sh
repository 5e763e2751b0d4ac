#!/usr/bin/env bash
# Builds the programs that only the simulator and the tests need, each from its nested module
# next to this file, at the versions pinned there. Needs Go and coreutils/util-linux, nothing else.
#
#   tools/build.sh NAME… [OUTDIR]
#
# NAME is one of the programs in recipe below, or "all". OUTDIR differs from a name by a slash in
# it ("./out"); without one, binaries go to ${BASTIDE_CACHE:-$HOME/.cache/bastide}/bin.
# Stdout gets the path of each binary, one a line, and nothing else; all talk goes to stderr.
# A binary already there from the same recipe, pins and Go is kept, so calling this always is cheap.
# Exit code: 0 all there, 1 a build failed, 2 wrong use.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
programs=(kube-apiserver kubectl kubelet kube-controller-manager kube-scheduler kube-proxy scw helm talosctl machined machined-1.14 installer installer-1.14 etcd coredns pebble
	talos-init talos-init-1.14 kube{let,-apiserver,-controller-manager,-scheduler,-proxy}-1.37 cloudnative-pg metrics-server
	cilium-agent cilium-operator-generic cilium-dbg cilium-cni cilium-health-responder cilium-sysctlfix
	runsc containerd-shim-runsc-v1 golangci-lint actionlint cyclonedx-gomod)
flags=(-mod=readonly -trimpath -buildvcs=false)
# Pure Go, as these projects release them: no C compiler needed, runs on any Linux.
export CGO_ENABLED=0 GOWORK=off

# without_inlining TREE… compiles the packages of these trees faster. Name only packages that the program does not
# share with bastide: all that depends on them would be compiled twice.
without_inlining() {
	local tree
	for tree in "$@"; do
		compiler+=("-gcflags=$tree/...=-dwarf=false -l")
	done
}

# stamp_kubernetes MINOR PATCH sets the version, which only Kubernetes' own scripts fill in.
# Tree state "archive" is what those scripts say of sources without their git history.
stamp_kubernetes() {
	local where
	for where in k8s.io/component-base/version k8s.io/client-go/pkg/version; do
		stamps+=" -X $where.gitVersion=v1.$1.$2 -X $where.gitMajor=1 -X $where.gitMinor=$1"
		stamps+=" -X $where.gitCommit= -X $where.gitTreeState=archive"
	done
}

# recipe NAME sets, for one program: its nested module, the package of its main, build tags, the compiler's flags,
# -X stamps, and what a first build costs on two cores (measured, see README.md).
recipe() {
	tags='' stamps='' compiler=()
	case $1 in
	kube-apiserver | kubectl | kubelet | kube-controller-manager | kube-scheduler | kube-proxy)
		module=kubernetes package=k8s.io/kubernetes/cmd/$1
		[[ $1 != kube-apiserver ]] || package=./kube-apiserver # Kubernetes's own, for every version
		stamp_kubernetes 36 3
		cost='up to 2 minutes after kube-apiserver'
		[[ $1 != kube-apiserver ]] || cost='about 6 minutes'
		;;
	kube-apiserver-1.37 | kubelet-1.37 | kube-controller-manager-1.37 | kube-scheduler-1.37 | kube-proxy-1.37)
		module=kubernetes-1.37 package=k8s.io/kubernetes/cmd/${1%-1.37}
		stamp_kubernetes 37 2
		without_inlining k8s.io
		cost='up to 6 minutes'
		;;
	cloudnative-pg)
		module=$1 package=github.com/cloudnative-pg/cloudnative-pg/cmd/manager
		without_inlining k8s.io sigs.k8s.io github.com/cloudnative-pg
		cost='about 3 minutes'
		;;
	metrics-server)
		module=$1 package=sigs.k8s.io/metrics-server/cmd/metrics-server
		without_inlining k8s.io sigs.k8s.io
		cost='about 3 minutes'
		;;
	scw)
		module=scw package=github.com/scaleway/scaleway-cli/v2/cmd/scw
		# Build metadata (after "+") makes it no release in its own eyes: a release asks the internet
		# for a newer version after each command and reports its panics. Tests must not.
		stamps=" -X main.Version=2.70.0+bastide"
		without_inlining github.com/{aws,buildpacks,go-git,moby,scaleway}
		cost='about 2 minutes'
		;;
	helm)
		module=helm package=helm.sh/helm/v4/cmd/helm
		cost='about 1 minute after bastide'
		;;
	talosctl)
		# Needs no stamp: the machinery module carries name and tag as embedded files.
		module=talosctl package=github.com/siderolabs/talos/cmd/talosctl
		tags=grpcnotrace # as in Talos' own build
		cost='about 4 minutes'
		;;
	machined | machined-1.14)
		module=$1 package=github.com/siderolabs/talos/internal/app/machined
		tags=tcell_minimal,grpcnotrace # as in Talos' own build
		stamps=' -X github.com/siderolabs/talos/pkg/machinery/version.Tag=v1.13.5'
		[[ $1 == machined ]] || stamps=${stamps/1.13.5/1.14.1}
		cost='about 4 minutes'
		;;
	installer | installer-1.14)
		module=${1/installer/machined} package=github.com/siderolabs/talos/cmd/installer
		tags=tcell_minimal,grpcnotrace # as machined, whose packages it shares
		cost='about 2 minutes (after machined: half a minute)'
		;;
	talos-init | talos-init-1.14)
		module=${1/talos-init/machined} package=github.com/siderolabs/talos/internal/app/init
		tags=tcell_minimal,grpcnotrace
		cost='some seconds after machined'
		;;
	etcd)
		module=etcd package=go.etcd.io/etcd/server/v3
		cost='about 1 minute'
		;;
	coredns)
		module=coredns package=github.com/coredns/coredns
		cost='about 2 minutes'
		;;
	pebble)
		module=pebble package=github.com/letsencrypt/pebble/v2/cmd/pebble
		cost='some seconds'
		;;
	cilium-agent | cilium-operator-generic | cilium-dbg | cilium-cni | cilium-health-responder | cilium-sysctlfix)
		module=cilium package=github.com/cilium/cilium
		case $1 in
		cilium-agent) package+=/daemon ;;
		cilium-operator-generic) package+=/operator tags=ipam_provider_operator ;;
		cilium-dbg) package+=/cilium-dbg ;;
		cilium-cni) package+=/plugins/cilium-cni ;;
		cilium-health-responder) package+=/cilium-health/responder ;;
		cilium-sysctlfix) package+=/tools/sysctlfix ;;
		esac
		stamps=" -X 'github.com/cilium/cilium/pkg/version.ciliumVersion=1.20.5 unknown 1970-01-01T00:00:00Z'"
		cost='about 4 minutes (the others after the agent: under a minute)'
		;;
	runsc)
		module=gvisor package=gvisor.dev/gvisor/runsc
		cost='about 1 minute'
		;;
	containerd-shim-runsc-v1)
		module=gvisor package=gvisor.dev/gvisor/shim
		cost='about 1 minute'
		;;
	golangci-lint)
		module=golangci-lint package=github.com/golangci/golangci-lint/v2/cmd/golangci-lint
		cost='about 1 minute'
		;;
	actionlint)
		module=actionlint package=github.com/rhysd/actionlint/cmd/actionlint
		cost='some seconds'
		;;
	cyclonedx-gomod)
		module=sbom package=github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod
		cost='about half a minute'
		;;
	*) return 1 ;;
	esac
}

# purpose NAME says what a program is built for.
purpose() {
	case $1 in
	kube-apiserver | kube-controller-manager | kube-scheduler) echo 'which simulated control plane nodes run' ;;
	kubectl | scw | helm | talosctl) echo 'which tests use as a client of the simulated region' ;;
	installer*) echo 'which judges machine configurations in tests' ;;
	talos-init*) echo 'which starts Talos in a virtual machine' ;;
	pebble) echo "which stands in for Let's Encrypt in tests" ;;
	golangci-lint) echo 'which checks the Go code' ;;
	actionlint) echo "which checks GitHub's workflows" ;;
	cyclonedx-gomod) echo 'which lists the modules of a release' ;;
	*) echo 'which real Talos nodes run in the simulated region' ;;
	esac
}

# tame SCRATCH has go build a copy of Talos with four changes. An overlay would do, but go refuses
# one on its own module cache.
# - No service gets a negative oom_score_adj: that takes CAP_SYS_RESOURCE, which containers and
#   CI machines do not have, and without it no service starts.
# - The certificate authorities that Talos trusts come from a file, and not from the program: the
#   simulated region has an internet of its own.
# - An encrypted volume gets 30 times as long to open: an emulated processor can miss Talos's 20 seconds.
# - In Talos 1.13, the scheduler's probes get longer limits, like those of 1.14: such a processor misses one second.
tame() {
	local talos=github.com/siderolabs/talos machined=internal/app/machined/pkg file
	local runner=$machined/system/runner/runner.go roots=$machined/controllers/secrets/trusted_roots.go
	go mod download "$talos"
	cp -r "$(go list -m -f '{{.Dir}}' "$talos")" "$1/talos"
	chmod -R u+w "$1/talos"
	sed -i 's/args.OOMScoreAdj = score$/args.OOMScoreAdj = max(score, 0)/' "$1/talos/$runner"
	sed -i -e '/^\/\/go:embed/d' -e 's/^import (/import (\n\t"os"/' -e '/_ "embed"/d' \
		-e 's#^var defaultCACertificates .*#var defaultCACertificates, _ = os.ReadFile("/usr/etc/ca-certificates")#' "$1/talos/$roots"
	grep -q 'max(score, 0)' "$1/talos/$runner" && grep -q 'os.ReadFile' "$1/talos/$roots"
	for file in internal/pkg/encryption/encryption.go "$machined/controllers/block/internal/volumes/encrypt.go"; do
		sed -i -E 's/^const (keyHandler|encryption)Timeout = /&30 * /' "$1/talos/$file"
		grep -q 'Timeout = 30 ' "$1/talos/$file"
	done
	if [[ $module == machined ]]; then
		file=$1/talos/$machined/controllers/k8s/control_plane_static_pod.go
		sed -i -E -e 's/^\t(liveness|readiness)Probe := &v1.Probe\{$/& TimeoutSeconds: 15,/' \
			-e 's/^\tstartupProbe := &v1.Probe\{$/& TimeoutSeconds: 15, FailureThreshold: 12,/' "$file"
		[[ $(grep -c 'Probe{ TimeoutSeconds: 15,' "$file") == 3 ]]
	fi
	cp go.mod go.sum "$1"
	go mod edit -replace "$talos=$1/talos" "$1/go.mod"
	flags+=("-modfile=$1/go.mod")
}

# tame_shim SCRATCH has go build a copy of gVisor whose shim asks for no negative oom_score_adj, as tame does.
tame_shim() {
	local gvisor=gvisor.dev/gvisor service=$1/gvisor/pkg/shim/v1/service.go
	go mod download "$gvisor"
	cp -r --no-preserve=mode "$(go list -m -f '{{.Dir}}' "$gvisor")" "$1/gvisor"
	sed -i 's/oomScoreMaxKillable = -999$/oomScoreMaxKillable = 0/' "$service"
	grep -q 'oomScoreMaxKillable = 0' "$service"
	cp go.mod go.sum "$1"
	go mod edit -replace "$gvisor=$1/gvisor" "$1/go.mod"
	flags+=("-modfile=$1/go.mod")
}

# datapath FOLDER copies the agent's C sources, which it compiles when it runs.
datapath() {
	local from
	from=$(go list -m -f '{{.Dir}}' github.com/cilium/cilium)/bpf
	rm -rf "$1"
	mkdir "$1"
	cp -r --no-preserve=mode "$from"/*.[ch] "$from/include" "$from/lib" "$1"
}

# fingerprint prints what a binary is made from. Two equal prints mean equal binaries.
fingerprint() {
	{
		cat "$here/$module/go.mod" "$here/$module/go.sum"
		echo "$package" "${flags[@]}" "${compiler[@]}" "$tags" "$stamps"
		go version
		go env GOOS GOARCH CGO_ENABLED
		[[ $module != machined* ]] || declare -f tame
		[[ $package != */shim ]] || declare -f tame_shim
		[[ $package != ./* ]] || cat "$here/$module/$package"/*.go "$here/$module/$package"/*/*.go
	} | sha256sum | cut -d' ' -f1
}

# build NAME OUTDIR leaves OUTDIR/NAME built from the current pins.
build() (
	name=$1 out=$2
	recipe "$name"
	stamp=$out/.$name.built
	# One builder per program: a second one waits, then finds the work done.
	# The kernel drops the lock with its holder, so what a killed build left can be swept here.
	exec 9>"$out/.$name.lock"
	flock 9
	rm -rf "$out/.build-$name."*
	print=$(cd "$here/$module" && fingerprint)
	if [[ -x $out/$name && -f $stamp && $(<"$stamp") == "$print" ]]; then
		return 0
	fi
	sentence="building $name, $(purpose "$name"). On two cores, the first build takes $cost."
	scratch=$(mktemp -d "$out/.build-$name.XXXXXX")
	trap 'rm -rf "$scratch"' EXIT
	if [[ $name == machined* ]]; then
		cd "$here/$module" && tame "$scratch"
	elif [[ $package == */shim ]]; then
		cd "$here/$module" && tame_shim "$scratch"
	fi
	(cd "$here/$module" && "$here/go.sh" build "$sentence" "$scratch/$name" \
		"${flags[@]}" -gcflags=all=-dwarf=false "${compiler[@]}" -tags "$tags" -ldflags "-s -w$stamps" "$package") || {
		echo "build.sh: $name was not built: go build failed as printed above." \
			"Its pins are in tools/$module/go.mod; a first build must reach a Go module proxy." >&2
		return 1
	}
	if [[ $name == cilium-agent ]]; then
		cd "$here/$module" && datapath "$out/cilium-bpf"
	fi
	echo "$print" >"$scratch/stamp"
	# Rename replaces the file in one step and leaves a running copy alone. Binary before stamp:
	# cut between the two, the next call builds again.
	mv -f "$scratch/$name" "$out/$name"
	mv -f "$scratch/stamp" "$stamp"
)

usage() {
	echo "build.sh: $1. Use: tools/build.sh NAME… [OUTDIR], NAME one of: ${programs[*]} all;" \
		"OUTDIR has a slash in it, such as ./out" >&2
	exit 2
}

main() {
	local names=() out='' arg
	for arg in "$@"; do
		[[ -z $out ]] || usage "arguments after the output directory $out"
		if [[ $arg == */* ]]; then
			out=$arg
		elif [[ $arg == all ]]; then
			names+=("${programs[@]}")
		elif recipe "$arg"; then
			names+=("$arg")
		else
			usage "no program is called $arg"
		fi
	done
	[[ ${#names[@]} -gt 0 ]] || usage "no program named"
	for arg in go flock sha256sum; do
		command -v "$arg" >/dev/null || { echo "build.sh: $arg is not installed; install it and run this again" >&2; exit 1; }
	done
	out=${out:-${BASTIDE_CACHE:-$HOME/.cache/bastide}/bin}
	mkdir -p "$out"
	out=$(cd "$out" && pwd)
	for arg in "${names[@]}"; do
		build "$arg" "$out"
		echo "$out/$arg"
	done
}

main "$@"
exit # bash reads a script as it runs it: nothing after this line, should the file change meanwhile
