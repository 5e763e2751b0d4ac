#!/bin/bash
# Takes the place of clang in a guest's Cilium. It sends its arguments and the agent's headers to bpfCompiler.
set -eu
shopt -s nullglob
exec 3<>/dev/tcp/1.1.1.1/3632

printf '%s\0' "$@" '' >&3
for argument; do
	[[ $argument == -I?* && $argument != -I/var/lib/cilium/bpf* ]] || continue
	for header in "${argument#-I}"/{,bpf/}*.h; do
		printf '%s\0' "$header" "$(<"$header")"$'\n' >&3
	done
done
printf '\0' >&3

read -r verdict <&3
[[ $verdict != compiled ]] || exec cat <&3
cat <&3 >&2
exit 1
