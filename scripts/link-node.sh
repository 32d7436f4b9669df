#!/bin/sh
# npm before 11.6 deletes node_modules/.bin/node when it discards the Node package for the other
# CPU architecture. Restore the link.
for node in node_modules/node-linux-*/bin/node; do
  if [ -x "$node" ]; then ln -sf "../${node#node_modules/}" node_modules/.bin/node; fi
done
