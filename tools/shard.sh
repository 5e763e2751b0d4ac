#!/usr/bin/env bash
# Prints the pattern for `go test -run` that chooses one shard of a part of the soak tier.
#
#   tools/shard.sh packages|scenes|real NUMBER/COUNT
#
# Tests are dealt out in turn, in the order of their names. So the shards of a part together have each of its
# tests once, and slow tests with similar names land in different shards.
set -euo pipefail
cd "$(dirname "$0")/.."
export LC_ALL=C

usage() {
	echo "usage: tools/shard.sh packages|scenes|real NUMBER/COUNT, such as scenes 2/6" >&2
	exit 2
}

# functions FOLDER OPTION… prints a pattern for each test function in a folder. The options are those of grep.
functions() {
	grep -rhoE --include='*_test.go' '^func (Test|Fuzz|Example)[[:alnum:]_]*' "$@" | sed 's/^func \(.*\)/^\1$/' | grep -vxF '^TestMain$'
}

# scenes TEST FOLDER prints a pattern for each scene that a test plays from a folder.
scenes() {
	local file
	for file in "test/e2e/testdata/scenes/$2"/*.txtar; do
		file=${file##*/}
		echo "^$1\$/^${file%.txtar}\$"
	done
}

all_scenes() {
	scenes TestScenes cluster
	scenes TestScenes soak
	scenes TestLongScenes long
}

patterns() {
	case $1 in
	packages) functions . --exclude-dir=e2e --exclude-dir='.?*' ;;
	real) all_scenes ;;
	scenes)
		functions test/e2e | grep -vxF -e '^TestScenes$' -e '^TestLongScenes$'
		all_scenes
		;;
	esac
}

[[ $# == 2 && $1 =~ ^(packages|scenes|real)$ && $2 =~ ^([1-9][0-9]*)/([1-9][0-9]*)$ ]] || usage
number=${BASH_REMATCH[1]} count=${BASH_REMATCH[2]}
((number <= count)) || usage
pattern=$(patterns "$1" | sort -u | sed -n "$number~${count}p" | paste -sd '|')
echo "${pattern:-^$}" # an empty pattern would choose every test
