#!/usr/bin/env -S node --
// The start of the client package's `blanket`. npm copies the flag into its Windows wrappers.
// Without `--`, Node.js takes --env-file for itself.
"use strict";
if (Number.parseInt(process.versions.node, 10) < 26) {
  const found = `${process.version} (${process.execPath})`;
  process.stderr.write(`blanket requires Node 26 or newer, but found ${found}. Upgrade it.\n`);
  process.exit(1);
}
