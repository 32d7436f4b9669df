#!/bin/sh
# Runs before `npm pack`. The package omits the Node binary that a checkout installs, because anyone
# who installs the package already has Node. `postpack` restores package.json from .package.json;
# after an interrupted pack, that backup is kept rather than overwritten.
set -e
npm run -s build
if grep -q '"optionalDependencies"' package.json; then cp package.json .package.json; fi
npm pkg delete optionalDependencies scripts.prepare
