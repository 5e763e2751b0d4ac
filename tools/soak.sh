#!/usr/bin/env bash
# Runs a command in a temporary clone of the checkout, so that edits during a long run do not reach it.
#
#   tools/soak.sh COMMIT COMMAND…
#
# If COMMIT is empty, the clone has HEAD with the uncommitted changes, apart from those of tools/soak/soak.tsv.
set -euo pipefail

copy_changes() {
	git diff --binary --no-ext-diff --no-color --src-prefix=a/ --dst-prefix=b/ HEAD -- . ':!tools/soak/soak.tsv' | git -C "$clone" apply --allow-empty --whitespace=nowarn
	git ls-files -z --others --exclude-standard -- . ':!tools/soak/soak.tsv*' | xargs -0r cp --archive --parents --target-directory "$clone" --
}

# plays_bastide says whether a process is a copy of the stories' test program, which serves the regions with guests.
plays_bastide() {
	[[ $1/cwd -ef $clone/test/e2e && $(cat "$1/comm" 2>/dev/null) == bastide ]]
}

# end_regions ends the clone's binary wherever it still runs. A region of rehearse --keep has a session of its own, so
# it outlives a test that is interrupted or times out. BASTIDE_TEST_DISKS asks to keep regions.
end_regions() {
	local process
	[[ -z ${BASTIDE_TEST_DISKS:-} ]] || return 0
	for process in /proc/[0-9]*; do
		if [[ $process/exe -ef $clone/bin/bastide ]] || plays_bastide "$process"; then
			kill -TERM "${process#/proc/}" 2>/dev/null || true
		fi
	done
}

main() {
	commit=$(git rev-parse --verify --quiet "${1:-HEAD}^{commit}") || {
		echo "${1:-HEAD} is no commit of this checkout. The soak tier needs a git clone; name a commit such as COMMIT=HEAD." >&2
		exit 2
	}

	clone=$(mktemp -d -t bastide-soak-XXXXXX)
	trap 'end_regions; rm -rf "$clone"' EXIT
	chmod 755 "$clone" # tests run programs as other users
	# Git compares this path with safe.directory letter by letter.
	git clone --quiet --shared --no-checkout "$(git rev-parse --absolute-git-dir)" "$clone"
	git -C "$clone" checkout --quiet --detach "$commit"
	[[ -n $1 ]] || copy_changes

	set -m # a process group of its own, which one signal ends as a whole
	(cd "$clone" && exec "${@:2}") </dev/null &
	set +m
	trap 'kill -TERM -- "-$!"; wait; exit 130' INT TERM HUP
	wait "$!"
}

main "$@"; exit # on one line, so that bash reads no more of this file
