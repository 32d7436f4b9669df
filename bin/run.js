#!/usr/bin/env node
// Uses old syntax so that any Node.js can parse it and report the required version.
var major = Number(process.versions.node.split(".")[0]);
if (major < 24) {
  process.stderr.write(
    "blanket requires Node 24 or newer, but found " +
      process.version +
      " (" +
      process.execPath +
      "). Install Node 24, or run `npm ci` in the Blanket checkout, which installs it.\n",
  );
  process.exit(1);
}
import("../dist/cli/entry.js").catch(function (error) {
  var isUnbuilt = error && error.code === "ERR_MODULE_NOT_FOUND" && /entry\.js/.test(error.message);
  process.stderr.write(
    isUnbuilt
      ? "blanket: not built yet; run `npm ci` in the checkout.\n"
      : String(error && error.stack) + "\n",
  );
  process.exit(1);
});
