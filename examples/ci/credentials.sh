#!/bin/sh
# Issues and renews people's credentials, and commits them: credentials.sh ENV [REFSPEC]
set -eu
estate=$1

# Files are no part of a plan's ID. So in a temporary checkout, an empty plan gives the ID of one with only files.
# If anything else has changed, this stops, because nobody has approved that.
plan=$(BASTIDE_CHECKOUT=temporary sh ci/bastide.sh plan "$estate" --exit-code --output markdown) || {
	printf '%s\nNo credentials were issued, because this plan is not empty. Apply it first.\n' "$plan" >&2
	exit 1
}
id=$(printf '%s\n' "$plan" | sed -n '1s/^<!-- bastide plan \([0-9a-f]*\) -->$/\1/p')

# A kept checkout reads the bastion's host key only from its own file.
known=$estate/.bastide/local/known_hosts
[ ! -f "$known" ] || cp "$known" "$estate/.bastide"

# It fails if up would also have to encrypt secrets.age again.
BASTIDE_CHECKOUT=temporary sh ci/bastide.sh validate "$estate"
BASTIDE_CHECKOUT=kept sh ci/bastide.sh up "$estate" --approved "$id"

git add --all -- "$estate"
if ! git diff --cached --quiet; then
	git -c user.name=bastide -c user.email=bastide@example.org commit --quiet --message "Update the credentials of $estate"
	git push origin "${2:-HEAD}"
fi
