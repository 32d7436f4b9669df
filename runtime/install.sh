#!/bin/sh
# Runs after the package is installed. If the system's Node.js is too old, installs a private one
# in this directory. As an ordinary dependency, it would replace `node` in the scripts of the
# project that installs Blanket.
set -e
CDPATH='' cd -P -- "$(dirname -- "$0")"
# A checkout gets Node.js with its development dependencies.
if [ -d ../src ]; then exit 0; fi
if node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)'; then exit 0; fi

# The flags override the settings that the calling npm passes on in the environment.
unset npm_config_allow_scripts
npm ci --prefix "$PWD" --global=false --location=project --include=optional --ignore-scripts \
  --no-audit --no-fund
for node in node_modules/node-linux-*/bin/node; do
  # npm ignores the failed download of an optional package.
  if [ ! -e "$node" ]; then
    case $(uname -sm) in
      "Linux x86_64" | "Linux aarch64")
        echo "blanket: cannot download Node 26 with npm; try again, or install Node 26 first." >&2
        exit 1
        ;;
    esac
  elif "$node" --version >/dev/null 2>&1; then
    rm -rf "${node%/bin/node}/include"
    : >"$node.checked"
    exit 0
  fi
done
# The client library still works, so this does not fail the installation.
rm -rf node_modules
echo "blanket: npm has no Node 26 that runs on this system; install Node 26 or newer." >&2
