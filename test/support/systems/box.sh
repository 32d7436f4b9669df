#!/bin/sh
# Usage: box.sh [--cgroups-only] COMMAND...
# Runs the command with its own network (loopback only), pids, mounts, host name and cgroup root.
# When the command ends, so does every process that it left behind.
#
# --cgroups-only shares the network, the pids and the host name with the caller. It gives one
# service inside a box a cgroup root of its own.
#
# A box needs root and cgroup v1 beside v2. Without them the command runs as it is, and the tests
# that need a box skip themselves.
set -eu
root=/sys/fs/cgroup
controllers="blkio cpu cpuacct cpuset devices freezer memory pids"
PATH=$PATH:/usr/sbin:/sbin

mount_cgroups() {
  mount -t tmpfs -o mode=755 box $root
  for name in $controllers; do mount --mkdir -t cgroup -o "$name" box "$root/$name"; done
  mount --mkdir -t cgroup2 box $root/unified
  # Without it, `docker exec` fails.
  mount --mkdir -t cgroup -o none,name=systemd box $root/systemd
}

set_up_host() {
  ip link set lo up
  # With no other address than 127.0.0.1, getaddrinfo's AI_ADDRCONFIG hides IPv4 from Slurm.
  ip address add 127.0.0.2/8 dev lo
  mount -t tmpfs -o mode=755 box /run
  mount -t tmpfs box /dev/shm
  # Grid Engine requires that the host's address resolves back to its name.
  hostname box
  echo "127.0.0.1 box localhost" >/run/hosts
  mount --bind /run/hosts /etc/hosts
  # Each batch job logs in. A developer's profile can take seconds, as pyenv's does behind a lock.
  : >/run/profile
  for file in ~root/.bash_profile ~root/.bash_login ~root/.profile; do
    [ ! -f "$file" ] || mount --bind /run/profile "$file"
  done
}

# Prints the box's cgroup in one hierarchy: a child of the caller's.
group_in() {
  own=$(awk -F: -v name="${1#unified}" '$2 == name || $2 == "name=" name { print $3 }' /proc/self/cgroup)
  echo "$root/$1${own%/}/box-$2"
}

can_build() {
  [ "$(id -u)" = 0 ] && command -v ip >/dev/null && command -v catatonit >/dev/null &&
    unshare --net --mount true 2>/dev/null || return 1
  for name in $controllers unified systemd; do
    [ ! -L "$root/$name" ] && [ -w "$root/$name/cgroup.procs" ] || return 1
  done
}

clean_up() {
  echo 1 >"$unified/cgroup.kill"
  for _ in $(seq 200); do
    if grep -q "populated 0" "$unified/cgroup.events"; then break; fi
    sleep 0.05
  done
  find $groups -depth -type d -delete
}

scope=all
case $1 in
--enter)
  for group in $2; do echo 0 >"$group/cgroup.procs"; done
  own=
  if [ "$3" = all ]; then own="--net --uts --ipc --pid --fork --kill-child --mount-proc"; fi
  shift 2
  exec unshare --cgroup --mount $own sh "$0" --inside "$@"
  ;;
--inside)
  scope=$2
  shift 2
  mount_cgroups
  [ "$scope" = all ] || exec "$@"
  set_up_host
  BLANKET_BOX=inside exec catatonit -- "$@"
  ;;
--cgroups-only)
  scope=cgroups
  shift
  ;;
*) can_build || BLANKET_BOX=unavailable exec "$@" ;;
esac

groups=
for name in $controllers unified systemd; do groups="$groups $(group_in "$name" $$)"; done
unified=$(group_in unified $$)
cpuset=$(group_in cpuset $$)
mkdir $groups
trap clean_up EXIT
trap 'exit 143' HUP INT TERM
for file in cpuset.cpus cpuset.mems; do cat "$cpuset/../$file" >"$cpuset/$file"; done
# In the background, because a shell runs no trap while it waits for a foreground command.
env --default-signal sh "$0" --enter "$groups" $scope "$@" &
wait $!
