// The part of an installation that runs before the host has Blanket. It needs only a POSIX shell
// and coreutils. It describes the host, unpacks a version, runs it, and removes the unused ones.

import { marker } from "./request.ts";

export const hostScript = String.raw`
say() { echo "${marker} $*"; }
fail() { say failed "$*"; exit 1; }
# A relative path turns off the cache of compiled code, which would be left behind.
export XDG_CACHE_HOME=none PATH="$PATH":/usr/sbin:/sbin
cd || fail "the account has no home directory."
scope=$1 prefix=$(pwd -P)/.local/lib/blanket
[ -L "$prefix/current" ] || [ ! -L /opt/blanket/current ] || scope=system
if [ "$scope" = system ]; then
  prefix=/opt/blanket
  umask 022
  if [ "$(id -u)" != 0 ]; then
    sudo -n true 2>/dev/null && exec sudo -n sh -c "$script" sh system
    fail "a system service needs root; log in as root, or as a user whose sudo asks for no password."
  fi
fi
above=$prefix
until [ -d "$above" ]; do above=$(dirname "$above"); done
current=$(readlink "$prefix/current")

say hello
read -r _ || exit
say fact time "$(date +%s.%N)"
say fact system "$(uname -s) $(uname -m)"
say fact libc "$(getconf GNU_LIBC_VERSION 2>/dev/null)"
say fact free "$(df -Pk "$above" | { read -r _; read -r _ _ _ free _; echo "$free"; })"
say fact scope "$scope"
say fact prefix "$prefix"
say fact current "$current"
say facts
read -r version size is_dry_run || exit

# The nodes of two machines must not share a data directory.
mkdir -p "$prefix" && cd "$prefix" || fail "cannot create $prefix."
(set -C; uname -n >machine) 2>/dev/null
owner=$(cat machine)
[ -z "$owner" ] || [ "$owner" = "$(uname -n)" ] ||
  fail "$prefix belongs to the machine $owner. If the two share a home directory, use --system; if this machine was renamed, delete $prefix/machine."

# Removes only what it has put there. A keeper runs from its own version until its last task ends.
tidy() {
  for each in [0-9]*-*; do
    grep -qs "\"build\": *\"$(echo "$each" | sed 's/.*-//')\"" "$each/release.json" || continue
    [ "$each" != "$(readlink current)" ] || continue
    [ -L current ] && ls -l /proc/[0-9]*/exe 2>/dev/null | grep -qF "$prefix/$each/" || rm -rf "$each"
  done
  rm -rf ".new.$$" ".old.$$"
  [ ! -L current ] && rm -f machine && cd / && rmdir "$prefix" 2>/dev/null || return
  until [ "$prefix" = "$above" ] || [ "$(dirname "$prefix")" = "$above" ]; do
    prefix=$(dirname "$prefix")
    rmdir "$prefix" 2>/dev/null
  done
}
[ -n "$is_dry_run" ] || trap tidy EXIT
trap 'exit 1' HUP INT TERM PIPE

if [ "$size" != 0 ]; then
  said=$(exec 2>&1; mkdir ".new.$$" && cd ".new.$$" &&
    head -c "$size" | tar -xzf - --strip-components=1 --no-same-owner) ||
    fail "cannot unpack into $prefix: $(echo "$said" | grep . | head -n 1)"
  if ! diff -r ".new.$$" "$version" >/dev/null 2>&1; then
    said=$(".new.$$/bin/blanket" version 2>&1 </dev/null) ||
      fail "version $version does not start there, so nothing was changed: $(echo "$said" | grep -m 1 Error || echo "$said" | tail -n 1)"
    [ ! -e "$version" ] || mv "$version" ".old.$$"
    mv ".new.$$" "$version" || fail "cannot write to $prefix."
  fi
fi
say unpacked
"$prefix/$version/bin/blanket" service setup
`;

/** One line that any login shell can read. `dd` leaves the rest of stdin to the script. */
export function hostCommand(isSystem: boolean): string {
  const read = `dd bs=1 count=${Buffer.byteLength(hostScript)} 2>/dev/null`;
  return `sh -c 'script=$(${read}); eval "$script"' sh ${isSystem ? "system" : "user"}`;
}
