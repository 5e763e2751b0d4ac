#!/bin/bash
# Starts the real agent in a node of the simulated region, whose kernel is this machine's.
set -euo pipefail

refuse() {
	echo "the agent does not start: $*" >&2
	exit 1
}

# The agent sets kernel parameters, and only those in net belong to the node. The firmware has made the
# others read-only, but a container's runtime can undo that.
for folder in /proc/sys/* /host/proc/sys/*; do
	[[ -d $folder && $folder != */net ]] || continue
	mount --rbind "$folder" "$folder"
	mount -o remount,bind,ro "$folder"
	[[ ! -w $folder/timer_migration ]] || refuse "it could change this machine's parameters in $folder"
done

# Programs for sockets go to the root of the control groups v2. The firmware has made the node's group that
# root. With control groups v1, the chart's path holds the controllers.
flags=()
groups=/sys/fs/cgroup
if [[ ! -e $groups/cgroup.controllers ]]; then
	groups=/var/lib/cilium/cgroup
	mkdir -p $groups
	mount -t cgroup2 cgroup2 $groups
	flags+=("--cgroup-root=$groups")
fi
[[ -e $groups/cgroup.events ]] || refuse "$groups is the root of this machine's control groups"

# Flags win over the ConfigMap.
echo "the simulated region runs this agent without WireGuard and without Envoy" >&2
exec -a cilium-agent /usr/libexec/cilium-agent "$@" "${flags[@]}" --enable-wireguard=false --disable-envoy-version-check
