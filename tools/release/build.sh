#!/usr/bin/env bash
# Builds a release into dist/. `make release` calls it, and sets LDFLAGS, BASTIDE_TOOLS and, at a tag, VERSION.
set -euo pipefail
cd "$(dirname "$0")/../.."
umask 022

command -v goreleaser >/dev/null || {
	echo "goreleaser is not installed, and it builds the release. Install version 2.11 or later: https://goreleaser.com/install/" >&2
	exit 1
}
PATH=$(dirname "$(tools/build.sh cyclonedx-gomod "$BASTIDE_TOOLS")"):$PATH

export TZ=UTC SOURCE_DATE_EPOCH DATE ADDRESS PACKAGE_VERSION=${VERSION#v}
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
DATE=$(git log -1 --format=%cd --date=format-local:%Y-%m-%dT%H:%M:%SZ)
# The project's public address is empty until a publisher sets it.
ADDRESS=$(tr -d '[:space:]' <internal/outcome/bugs/address.txt)
if [[ -z $VERSION ]]; then
	next=$(sed -n 's/^const nextVersion = "\(.*\)"$/\1/p' internal/cli/version.go)
	commit=$(git rev-parse HEAD | cut -c1-8)$(git diff --quiet HEAD || echo -dirty)
	VERSION=$next-dev+$commit
	# Debian wants a higher number for a later commit.
	PACKAGE_VERSION=$next-dev.$SOURCE_DATE_EPOCH.g$commit
elif [[ $PACKAGE_VERSION != [0-9]* ]]; then
	echo "VERSION is $VERSION, but Debian needs a number. Use one such as v1.2.3, or leave VERSION out." >&2
	exit 1
fi

goreleaser release --config tools/release/goreleaser.yaml --snapshot --clean --parallelism 1 --timeout 2h

# goreleaser gives plain binaries their names only when it uploads them. Leave exactly the files to publish.
cd dist
for folder in bastide_*_v*/; do
	mv "$folder/bastide" "${folder%_v*}"
	rmdir "$folder"
done
rm artifacts.json config.yaml metadata.json
cp ../tools/release/Containerfile .
sha256sum --check checksums.txt
