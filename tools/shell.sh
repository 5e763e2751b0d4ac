#!/usr/bin/env bash
# Builds bastide for Linux and an image with it, and opens a shell in which docs/getting-started.md works.
#
#   tools/shell.sh [OPTION…]   the options go to `docker run` or `podman run`
#
# DIR is the environment that the container shares with this machine. ENGINE chooses docker or podman, and BASE
# replaces the image of Debian. This script also runs with the old bash of macOS.
set -euo pipefail
cd "$(dirname "$0")/.."

fail() {
	echo "$*" >&2
	exit 1
}

# describe ENGINE prints its processor, and whether it runs without root. It fails if the engine does not run.
describe() {
	case $1 in
	podman) podman info --format '{{.Host.Arch}} {{if .Host.Security.Rootless}}rootless{{end}}' ;;
	docker) docker info --format '{{.Architecture}} {{.SecurityOptions}}' ;;
	esac
}

# find_engine sets engine and description. podman comes first, because it can also be installed under the name docker.
find_engine() {
	local engines=${ENGINE:-podman docker} silent=
	[[ ${ENGINE:-docker} == docker || $ENGINE == podman ]] ||
		fail "ENGINE is \"$ENGINE\", which is not supported. Use ENGINE=docker or ENGINE=podman."

	for engine in $engines; do
		command -v "$engine" >/dev/null || continue
		# Some versions of docker exit with 0 although they reach no engine, and leave the fields empty.
		if description=$(describe "$engine" 2>/dev/null) && [[ $description == [a-z]* ]]; then
			return
		fi
		silent=$engine
	done

	[[ -z $silent ]] || fail "$silent is installed, but does not answer; \`$silent info\` says why." \
		"Start Docker Desktop, or run \`podman machine start\`, and try again."
	fail "The shell runs in a container, but ${engines/ / or } was not found in PATH." \
		"Install Docker Desktop or Podman, and try again."
}

# The shell of macOS does not expand the tilde in `make shell DIR=~/staging`.
dir=${DIR:-$HOME/bastide-environments/staging}
[[ $dir != \~/* ]] || dir=$HOME/${dir#*/}
[[ $dir == /* ]] || dir=$PWD/$dir
[[ $dir != *:* ]] || fail "A container cannot mount $dir, because its path has a colon. Choose another folder with DIR."
[[ -d $dir || ! -e $dir ]] || fail "$dir is not a folder. Set DIR to the folder of an environment, or to a new one."

find_engine
case ${description%% *} in
amd64 | x86_64) arch=amd64 ;;
arm64 | aarch64) arch=arm64 ;;
*) fail "$engine runs containers for ${description%% *}, but bastide needs amd64 or arm64. Use another machine." ;;
esac

# The private keys in the environment have to belong to the caller, both inside and outside.
user=$(id -u) group=$(id -g)
options=(--rm --init --interactive)
case $engine:$description in
podman:*rootless*) options+=(--userns keep-id) ;;
docker:*rootless*) user=0 group=0 ;; # there, the container's root is the caller
esac
[[ ! -t 0 || ! -t 1 ]] || options+=(--tty)

name=bastide-shell-$user
make linux ARCH="$arch"
echo "building the image $name with $engine. The first build downloads Debian's packages." >&2
"$engine" build --quiet --tag "$name" --file tools/release/Containerfile --build-arg "TARGETARCH=$arch" \
	--build-arg "USER_ID=$user" ${BASE:+--build-arg "BASE=$BASE"} bin >/dev/null

mkdir -p "$dir"
dir=$(cd "$dir" && pwd)
echo "The folder ${dir##*/} is $dir on your machine.
Everything else in /envs is deleted when this shell ends, and any rehearsal ends too.
next: follow docs/getting-started.md in this shell. nano edits files." >&2

# A region's databases and sockets need a file system of Linux, so /envs is a volume. The home keeps the downloads.
exec "$engine" run "${options[@]}" --user "$user:$group" --env HOME=/home/bastide --workdir /envs \
	--volume "$name:/home/bastide" --volume /envs --volume "$dir:/envs/${dir##*/}" "$@" "$name" bash
