#!/usr/bin/env -S node --disable-warning=ExperimentalWarning --
// The start of the client package's `blanket`. npm copies these flags into its Windows wrappers.
// Without `--`, Node.js takes --env-file for itself. Node.js 22.15 calls `fs.glob` experimental.
"use strict";
{
  const [major, minor] = process.versions.node.split(".").map(Number);
  if (major < 22 || (major === 22 && minor < 15)) {
    const found = `${process.version} (${process.execPath})`;
    process.stderr.write(`blanket requires Node 22.15 or newer, but found ${found}. Upgrade it.\n`);
    process.exit(1);
  }
}
