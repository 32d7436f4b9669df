#!/bin/sh
# Builds dist/. npm runs this after `npm ci`, before `npm pack`, and in its own clone when it
# installs from git.
set -e

if [ "$npm_config_global" = true ] || [ "$npm_config_location" = global ]; then
  # For a git URL, npm starts a second npm to install the clone's dependencies. That one inherits
  # --global, so it replaces the destination with a link to the temporary clone instead. Undo that.
  # The first npm then runs this script again. See docs/decisions/0002-node-from-npm.md.
  destination=$npm_config_global_prefix/lib/node_modules/$npm_package_name
  if [ -n "$_PACOTE_NO_PREPARE_" ] && [ -L "$destination" ] && [ "$destination" -ef . ]; then
    rm "$destination"
    mkdir "$destination"
    exit 0
  fi
  if [ ! -e node_modules/.bin/tsc ]; then
    unset npm_config_allow_scripts
    npm ci --prefix "$PWD" --global=false --location=project --include=dev --include=optional \
      --ignore-scripts --no-audit
  fi
fi

if [ ! -e node_modules/.bin/tsc ]; then
  echo "blanket: building a checkout needs the development dependencies, which are not" \
    "installed. Run \`npm ci --include=dev\`." >&2
  exit 1
fi
sh scripts/link-node.sh
if ! node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)'; then
  echo "blanket requires Node 26 or newer, but found $(node --version), and npm installed none" \
    "that runs on this system. Install Node 26." >&2
  exit 1
fi
npm run -s build --global=false --location=project
