/** Builds the web UI into dist/web/. With `--watch`, it builds again after each change. */
import { build } from "vite";

import { manualPlugin } from "./manual/plugin.ts";

// Any other value makes a development build, which contains the path of the checkout.
process.env["NODE_ENV"] = "production";

await build({
  configFile: false,
  root: "src/web",
  base: "./",
  logLevel: "warn",
  plugins: [manualPlugin(process.cwd())],
  build: {
    outDir: "../../dist/web",
    emptyOutDir: true,
    // The content security policy allows no inline code, and every browser that runs the UI
    // preloads modules.
    modulePreload: { polyfill: false },
    assetsInlineLimit: 0,
    // On a busy machine, the bundler would warn that parsing the manual takes much of its time.
    rolldownOptions: { checks: { bundlerTimings: false } },
    license: { fileName: "licenses.md" },
    watch: process.argv.includes("--watch") ? {} : null,
  },
});
