#!/usr/bin/env -S node --disable-warning=ExperimentalWarning --
// The `blanket` of the client package. npm copies the first line's flags into its Windows wrappers.
// Without `--`, Node.js takes --env-file for itself. Node.js 22.15 calls `fs.glob` experimental.
const [major, minor] = process.versions.node.split(".").map(Number);
if (major > 22 || (major === 22 && minor >= 15)) {
  module.exports = require("../dist/cli/entry.cjs");
} else {
  const found = `${process.version} (${process.execPath})`;
  process.stderr.write(`blanket requires Node 22.15 or newer, but found ${found}. Upgrade it.\n`);
  process.exitCode = 1;
}
