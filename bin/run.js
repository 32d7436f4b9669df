#!/usr/bin/env node
// Uses old syntax so that any Node.js can parse it and report the required version.
var major = Number(process.versions.node.split(".")[0]);
if (major < 26) {
  import("node:fs").then(reportOldNode, function () {
    reportOldNode(undefined);
  });
} else {
  import("../dist/cli/entry.cjs").catch(reportFailure);
}

function reportOldNode(fs) {
  var found = process.version + " (" + process.execPath + ")";
  var advice = "Install Node 26" + (fs && canDownloadNode() ? ", or " + download(fs) : "");
  process.stderr.write(
    "blanket requires Node 26 or newer, but found " + found + ". " + advice + ".\n",
  );
  process.exit(1);
}

/** The builds on npm need Linux with glibc 2.28 or newer. */
function canDownloadNode() {
  if (process.platform !== "linux" || !/^(x|arm)64$/.test(process.arch)) return false;
  var glibc = process.report.getReport().header.glibcVersionRuntime || "0.0";
  return Number(glibc.split(".")[1]) >= 28;
}

function download(fs) {
  var root = fs.realpathSync(process.argv[1]).replace(/\/bin\/run\.js$/, "");
  if (fs.existsSync(root + "/src"))
    return "run `npm ci` in the Blanket checkout, which installs it";
  var script = "'" + root.replace(/'/g, "'\\''") + "/runtime/install.sh'";
  return "run `sh " + script + "`, which downloads a copy for Blanket only";
}

function reportFailure(error) {
  var isUnbuilt =
    error && error.code === "ERR_MODULE_NOT_FOUND" && /entry\.cjs/.test(error.message);
  process.stderr.write(
    isUnbuilt
      ? "blanket: not built yet; run `npm ci` in the checkout.\n"
      : String(error && error.stack) + "\n",
  );
  process.exit(1);
}
