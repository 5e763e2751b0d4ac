#!/bin/sh
# Runs bastide in a job: sh ci/bastide.sh plan envs/staging. Copy this file to ci/bastide.sh.
#
# It downloads the release at BASTIDE_RELEASE_URL and verifies its checksum.
set -eu
: "${BASTIDE_RELEASE_URL:?set it to the folder of a release, which has checksums.txt}"
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT

binary=bastide_linux_$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')
for file in "$binary" checksums.txt; do
	curl --fail --silent --show-error --location --retry 3 --output "$dir/$file" "$BASTIDE_RELEASE_URL/$file"
done
(cd "$dir" && grep "[ *]$binary\$" checksums.txt | sha256sum -c - >&2)
chmod +x "$dir/$binary"

# If the job is cancelled, bastide gets the signal, and releases the lock.
"$dir/$binary" "$@" &
trap 'kill $! && wait $!' INT TERM
wait $!
