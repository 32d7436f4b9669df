#!/bin/sh
# `npm run check`. The type check, the layer check and knip each use one core, so the first runs
# beside the others. The linter uses every core. Arguments go to the linter.
npm run -s types &
types=$!
npm run -s format && npm run -s layers && npm run -s knip
others=$?
wait "$types" && [ "$others" = 0 ] && npm run -s lint -- "$@"
