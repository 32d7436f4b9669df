#!/bin/sh
# Usage: power.sh CGROUP COMMAND...
# Runs the command in a new cgroup until stdin closes, which it also does if the test runner is
# killed. Then kills every process in that cgroup at once, and removes it.
set -eu
group=$1
shift
mkdir "$group"
sh -c 'echo 0 >"$0/cgroup.procs" && exec "$@"' "$group" "$@" &
command=$!
cat >/dev/null

set +e
# The command may not have entered the cgroup yet.
grep -qs "^PPid:.$$\$" "/proc/$command/status" && kill -KILL "$command"
wait
until [ ! -d "$group" ]; do
  find "$group" -name cgroup.procs -exec cat {} + | xargs -r kill -KILL
  find "$group" -depth -type d -exec rmdir {} + || sleep 0.05
done 2>/dev/null
