#!/bin/sh
# Points node_modules/.bin/node at the Node.js that npm installed, if it runs on this system. npm
# before 11.6 deletes the link when it discards the package for the other CPU architecture.
for node in node_modules/node-linux-*/bin/node; do
  if "$node" --version >/dev/null 2>&1; then
    ln -sf "../${node#node_modules/}" node_modules/.bin/node
    # bin/blanket skips its own check if this file exists.
    : >"$node.checked"
    exit 0
  fi
  rm -f "$node.checked"
done
# On Alpine, for example, npm scripts must use the system's Node.js.
rm -f node_modules/.bin/node
