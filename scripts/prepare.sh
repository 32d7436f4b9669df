#!/bin/sh
# Runs after `npm ci` in a checkout: links the bundled Node into node_modules/.bin and builds dist/.
set -e
sh scripts/link-node.sh
if [ ! -e node_modules/.bin/tsc ]; then
  echo "blanket: building a checkout needs the development dependencies, but NODE_ENV=production" \
    "or --omit=dev skipped them. Run \`npm ci --include=dev\`." >&2
  exit 1
fi
npm run -s build
