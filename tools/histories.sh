#!/usr/bin/env bash
# Plays new histories at several levels at once, and prints their counts. make histories calls it.
#
#   tools/histories.sh MINUTES SEED process|cluster...
#
# Without a seed it takes the time. Each level gets seeds of its own, so one that is named twice uses a second core.
set -euo pipefail
cd "$(dirname "$0")/../test/dataloss"

minutes=${1-} seed=${2:-$(date +%s)}
if ! [[ $minutes =~ ^[1-9][0-9]{0,4}$ && $seed =~ ^[1-9][0-9]{0,17}$ && "${*:3} " =~ ^((process|cluster)\ )+$ ]]; then
	echo 'MINUTES and SEED have to be whole numbers above 0, and LEVELS has the words process and cluster.' >&2
	exit 2
fi
out=$(cd ../.. && pwd)/bin/histories
mkdir -p "$out"
go test -c -tags soak -o "$out/search"

trap 'kill $(jobs -p) 2>/dev/null || true' EXIT
logs=() searches=()
for level in "${@:3}"; do
	[ "$level" = process ] && test=TestSearchInProcess || test=TestSearchOnACluster
	logs+=("$out/$level-$seed.log")
	echo "$level: seeds from $seed, for $minutes minutes"
	# The time-out only ends a search that hangs, with its stacks.
	GOGC=400 "$out/search" -test.v -test.run "^$test\$" -test.timeout "$((minutes + 60))m" \
		-minutes "$minutes" -seed "$seed" -found "$out" >"$out/$level-$seed.log" 2>&1 &
	searches+=($!)
	seed=$((seed + 1000000))
done
status=0
for search in "${searches[@]}"; do
	wait "$search" || status=1
done
grep -hvE '^(=== RUN|--- PASS|PASS$)' "${logs[@]}"
exit $status
