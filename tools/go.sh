#!/usr/bin/env bash
# Runs the go command, and shows its progress in place of a line for each module and package.
#
#   tools/go.sh build SENTENCE OUTPUT FLAG… PACKAGE   say the sentence, and build the package into OUTPUT
#   tools/go.sh ARGUMENT…                             any other command of go, such as mod tidy
#
# A terminal gets one line that changes. A log gets a new line every PROGRESS_SECONDS, 20 by default.
# All else that go says is shown as it is. This script also runs with the old bash of macOS.
set -euo pipefail

# The compiler then collects garbage less often, which saves processor time at the cost of memory.
export GOGC=${GOGC:-400}

every=${PROGRESS_SECONDS:-20}
[[ ! -t 2 ]] || every=0

show() {
	((SECONDS - shown_at >= every)) || return 0
	shown_at=$SECONDS
	if [[ -t 2 ]]; then
		printf '\r\033[K  %s, %s' "$1" "$(elapsed)" >&2
	else
		printf '  %s, %s\n' "$1" "$(elapsed)" >&2
	fi
}

erase() {
	[[ ! -t 2 ]] || printf '\r\033[K' >&2
}

elapsed() {
	printf '%dm%02ds' $((SECONDS / 60)) $((SECONDS % 60))
}

# count TOTAL reads the messages of go. With -v, go names each package when it begins to compile it.
count() {
	local total=$1 modules=0 packages=0 shown_at=$SECONDS line
	while IFS= read -r line || [[ -n $line ]]; do
		if [[ $line == 'go: downloading '* ]]; then
			modules=$((modules + 1))
			show "downloading Go modules: $modules so far"
		elif ((total > 0)) && [[ $line =~ ^[A-Za-z0-9_./~+-]+$ ]]; then
			packages=$((packages + 1))
			show "compiling package $packages of $((packages > total ? packages : total))"
		else
			erase
			printf '%s\n' "$line" >&2
		fi
	done
	erase
}

# counted TOTAL ARGUMENT… runs go. Its standard output and its exit code stay as they are.
counted() {
	local total=$1
	shift
	{ go "$@" 2>&1 >&3 | count "$total"; } 3>&1
}

build() {
	local sentence=$1 output=$2 total
	shift 2
	echo "$sentence" >&2
	# This also downloads the modules. A package is stale if Go's cache does not have it yet.
	total=$(counted 0 list -deps -f '{{if .Stale}}{{.ImportPath}}{{end}}' "$@" | wc -l)
	counted $((total > 0 ? total : 1)) build -v -o "$output" "$@"
	((SECONDS < 10)) || echo "  done after $(elapsed)" >&2
}

if [[ ${1:-} == build ]]; then
	shift
	build "$@"
else
	counted 0 "$@"
fi
