#!/usr/bin/env bash
# Prints the packages of the checkout in the working directory that differ from a base, one a line. Uncommitted,
# new and deleted files count.
#
#   tools/changed.sh [BASE]
#
# BASE is the branch's upstream by default, and HEAD if it has none. A file belongs to the nearest package above it.
# tools/lint/repository is always printed, because its tests read the whole checkout. A package without tests brings in
# those that import it.
set -euo pipefail
export LC_ALL=C

base=${1:-$(git rev-parse --verify --quiet '@{upstream}' 2>/dev/null || echo HEAD)}
fork=$(git merge-base "$base" HEAD 2>/dev/null) || {
	echo "BASE=$base is no commit that shares history with this one. Name a branch or a commit, such as BASE=HEAD~1." >&2
	exit 2
}
packages=$(go list -e -find -tags soak ./... | sed 's|^[^/]*|.|')

package_of() {
	local dir=./$1
	until [[ $dir == . || $'\n'$packages$'\n' == *$'\n'"$dir"$'\n'* ]]; do
		dir=${dir%/*}
	done
	[[ $dir == . ]] || echo "$dir"
}

# with_importers adds to a list of packages, until each without tests is followed by all that import it.
with_importers() {
	local graph
	graph=$(go list -e -tags cluster -f '{{.ImportPath}} {{len .TestGoFiles}}{{len .XTestGoFiles}} {{join .Imports " "}} {{join .TestImports " "}} {{join .XTestImports " "}}' ./... |
		sed -E "s#(^| )$(go list -m)/#\1./#g")
	awk 'function add(name,    users, i) {
			if (seen[name]++) return
			print name
			if (untested[name]) for (i = split(importers[name], users); i > 0; i--) add(users[i])
		}
		NR == FNR { untested[$1] = $2 == "00"; for (i = 3; i <= NF; i++) importers[$i] = importers[$i] " " $1; next }
		{ add($1) }' <(echo "$graph") -
}

{
	echo ./tools/lint/repository
	{ git diff -z --name-only --no-renames "$fork" --; git ls-files -z --others --exclude-standard; } |
		while IFS= read -rd '' file; do
			case $file in
			go.mod | go.sum) echo "$packages" ;;
			docs/*) echo ./tools/site ;; # it finds dead links
			internal/estate/* | internal/cli/*) package_of "$file"; echo ./test/dataloss/surface ;; # it lists each field and command
			*) package_of "$file" ;;
			esac
		done
} | with_importers | sort -u
