// The part of an installation that runs before the host has Blanket. It needs only a POSIX shell
// and coreutils. It describes the host, unpacks a version, runs it, and removes the unused ones.

import { recordName } from "../../config/installed.ts";
import { marker } from "./request.ts";

/**
 * `entry` is where this machine's installation is looked for, and `prefix` is where it is. They
 * differ after `--prefix`. Machines that share a home each have an entry with their name.
 */
const locate = String.raw`
say() { printf '%s\n' "${marker} $*"; }
fail() { say failed "$*"; exit 1; }
# A relative path turns off the cache of compiled code, which would be left behind.
export XDG_CACHE_HOME=none PATH="$PATH":/usr/sbin:/sbin
cd || fail "the account has no home directory."
scope=$1 first=$(pwd -P)/.local/lib/blanket name=$(uname -n) id=$(cat /etc/machine-id 2>/dev/null)
short() { echo "$1" | cut -d. -f1; }
is_mine() {
  owner=$(cat "$1/machine" 2>/dev/null) known=$(cat "$1/machine-id" 2>/dev/null)
  if [ -n "$known" ] && [ -n "$id" ]; then [ "$known" = "$id" ] || [ "$owner" = "$name" ]
  else [ "$(short "$owner")" = "$(short "$name")" ]; fi
}
named=$first-$(short "$name") entry=$first
[ ! -s "$first/machine" ] || entry=$named
# After one --prefix for several machines, their links all lead to this one's disk.
for each in "$first" "$first"-* "$named"; do ! is_mine "$each" || entry=$each; done
[ -L "$entry/current" ] || [ ! -L /opt/blanket/current ] || scope=system
if [ "$scope" = system ]; then
  first=/opt/blanket named=/opt/blanket entry=/opt/blanket
  umask 022
  if [ "$(id -u)" != 0 ]; then
    sudo -n true 2>/dev/null && exec sudo -n sh -c "$script" sh system
    fail "a system service needs root; log in as root, or as a user whose sudo asks for no password."
  fi
fi
prefix=$entry
[ ! -L "$entry" ] || prefix=$(readlink -m "$entry")

say hello
read -r wanted || exit
case $wanted in "~/"*) wanted=$(echo "$wanted" | cut -c3-) ;; esac
if [ -n "$wanted" ] && wanted=$(readlink -m -- "$wanted") && [ "$wanted" != "$prefix" ]; then
  [ ! -L "$prefix/current" ] || fail "it is installed in $prefix; uninstall it there, or omit --prefix."
  prefix=$wanted entry=$named
  [ ! -e "$prefix" ] || [ -d "$prefix" ] || fail "$prefix is not a directory."
  [ ! -e "$prefix" ] || [ -O "$prefix" ] || fail "$prefix belongs to another user; name a new directory in it."
  [ -z "$(ls -A "$prefix" 2>/dev/null)" ] || [ -e "$prefix/machine" ] || [ -e "$prefix/data/cluster.json" ] ||
    fail "$prefix holds other files; name a new directory in it."
fi
# A node that runs has locked its database.
runs_here() {
  while read -r _ _ _ _ pid _; do readlink "/proc/$pid/exe"; done </proc/locks | grep -qF "$prefix/"
}
assert_mine() {
  [ -s "$prefix/machine" ] || return 0
  is_mine "$prefix" ||
    fail "$prefix belongs to the machine $owner. If the two share it, pass --prefix with a local disk; if this machine was renamed, delete $prefix/machine."
  # Clones of one image have one id. Unlike a clone, a renamed machine runs the installed node.
  [ "$scope" = system ] || [ "$(short "$owner")" = "$(short "$name")" ] || runs_here ||
    fail "it has the machine id of $owner, which $prefix belongs to. If the two share a home, give it its own id (see machine-id(5)); if it was renamed, write its name to $prefix/machine."
}
[ "$prefix" = "$first" ] && [ "$scope" = user ] && ! is_mine "$prefix" || assert_mine
above=$prefix
until [ -d "$above" ]; do above=$(dirname "$above"); done
`;

const describe = String.raw`
say fact time "$(date +%s.%N)"
say fact system "$(uname -s) $(uname -m)"
say fact libc "$(getconf GNU_LIBC_VERSION 2>/dev/null)"
say fact libatomic "$(known=$(ldconfig -p 2>/dev/null) && echo "$known" | grep -cF libatomic.so.1)"
say fact free "$(df -Pk "$above" | { read -r _; read -r _ _ _ free _; echo "$free"; })"
say fact scope "$scope"
say fact prefix "$prefix"
say fact current "$(readlink "$prefix/current")"
say fact release "$(cat "$prefix/current/release.json" 2>/dev/null)"
say fact previous "$(sed -n 's/^ *"previous": "\(.*\)".*/\1/p' "$prefix/${recordName}" 2>/dev/null)"
say facts
read -r version size runner is_dry_run || exit
`;

const install = String.raw`
# Of two machines that come at once, only one can make the link.
claim() {
  mkdir -p "$prefix" && cd "$prefix" || fail "cannot create $prefix."
  said=$(exec 2>&1; echo "$name" >".$name" && { ln ".$name" machine 2>/dev/null || [ -e machine ]; })
  rm -f ".$name"
  [ -e machine ] || fail "cannot write to $prefix: $said"
}

# Removes only what it has put there. A keeper runs from its own version until its last task ends.
tidy() {
  for each in [0-9]*-*; do
    grep -qs "\"build\": *\"$(echo "$each" | sed 's/.*-//')\"" "$each/release.json" || continue
    if [ -L current ]; then
      [ "$each" != "$(readlink current)" ] && ! grep -qsF "\"$each\"" ${recordName} || continue
      ! ls -l /proc/[0-9]*/exe 2>/dev/null | grep -qF "$prefix/$each/" || continue
    fi
    rm -rf "$each"
  done
  rm -rf ".new.$$" ".old.$$"
  [ ! -L current ] || return
  rm -f last-error ${recordName}
  # The next installation must find the data that was kept here.
  [ ! -e data/cluster.json ] || return
  rm -f machine machine-id
  [ "$entry" = "$prefix" ] || [ "$entry" != "$named" ] || rm -f "$entry"
  cd / && rmdir "$prefix" 2>/dev/null || return
  until [ "$prefix" = "$above" ] || [ "$(dirname "$prefix")" = "$above" ]; do
    prefix=$(dirname "$prefix")
    rmdir "$prefix" 2>/dev/null
  done
}

trap 'exit 1' HUP INT TERM PIPE
into=$prefix
if [ -z "$is_dry_run" ]; then
  claim
  if [ "$prefix" = "$first" ] && ! is_mine .; then prefix=$named entry=$named into=$named; claim; fi
  assert_mine
  # Two runs would delete each other's versions. Some file systems have no locks.
  exec 9>>machine
  flock -n -E 75 9 2>/dev/null
  if [ $? = 75 ]; then
    say note "waiting for another add, upgrade or uninstall there."
    flock -w 600 9 || fail "another add, upgrade or uninstall does not end there."
  fi
  trap tidy EXIT
  echo "$id" >machine-id
  [ "$owner" = "$name" ] || echo "$name" >machine
  [ "$entry" = "$prefix" ] || { mkdir -p "$(dirname "$entry")" && ln -sfnT "$prefix" "$entry"; } ||
    fail "cannot link $entry to $prefix."
elif [ "$size" != 0 ]; then
  into=$(mktemp -d "$above/.blanket.XXXXXX") && cd "$into" || fail "cannot create $prefix."
  trap 'cd /; rm -rf "$into"' EXIT
fi

if [ "$size" != 0 ]; then
  said=$(exec 2>&1; mkdir ".new.$$" && cd ".new.$$" &&
    head -c "$size" | tar -xzf - --strip-components=1 --no-same-owner) ||
    fail "cannot unpack into $prefix: $(echo "$said" | grep . | head -n 1)"
  # For root, tar keeps the modes of the archive.
  [ "$scope" != system ] || chmod -R go+rX,go-w ".new.$$"
  if ! diff -r ".new.$$" "$version" >/dev/null 2>&1; then
    [ -x ".new.$$/bin/blanket" ] ||
      fail "version $version does not start there, because programs are denied in $prefix (noexec); choose another disk with --prefix."
    said=$(".new.$$/bin/blanket" version 2>&1 </dev/null) ||
      fail "version $version does not start there, so nothing was changed: $(echo "$said" | grep -m 1 Error || echo "$said" | tail -n 1)"
    [ ! -e "$version" ] || mv "$version" ".old.$$"
    mv ".new.$$" "$version" || fail "cannot write to $prefix."
  fi
fi
say fact prefix "$prefix"
say unpacked "$into/$version"
[ "$runner" = "$version" ] && runner=$into/$runner || runner=$prefix/$runner
"$runner/bin/blanket" service setup
`;

export const hostScript = `${locate}${describe}${install}`;

/** One line that any login shell can read. `dd` leaves the rest of stdin to the script. */
export function hostCommand(isSystem: boolean): string {
  const read = `dd bs=1 count=${Buffer.byteLength(hostScript)} 2>/dev/null`;
  return `sh -c 'script=$(${read}); eval "$script"' sh ${isSystem ? "system" : "user"}`;
}
