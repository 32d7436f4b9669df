#!/bin/sh
# Usage: install.sh
# Installs the tools that `npm run bench:peers` compares Blanket with. BullMQ, HyperQueue and Celery
# go into the user's cache directory. Missing Debian packages need root; no service is started.
set -eu
scripts=$(cd "$(dirname "$0")/../.." && pwd)
cache=${XDG_CACHE_HOME:-$HOME/.cache}/blanket-bench-peers

mkdir -p "$cache"
cd "$cache"
echo '{"private": true}' >package.json
npm install --prefix . --no-audit --no-fund --save-exact bullmq@6.7.6 ioredis@6.1.0
python3 -m venv python
python/bin/pip install --quiet hyperqueue==0.27.0 'celery[redis]==5.7.0' cloudpickle==3.1.3

missing=
command -v tsp >/dev/null || missing="$missing task-spooler"
command -v redis-server >/dev/null || missing="$missing redis-server"
command -v parallel >/dev/null || missing="$missing parallel"
[ -n "$missing" ] || exit 0
if [ "$(id -u)" != 0 ]; then
  echo "Install these Debian packages as root:$missing" >&2
  exit 1
fi
apt-get update -qq
sh "$scripts/install-packages.sh" $missing
