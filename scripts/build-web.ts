/** Builds the web UI into dist/web/. With `--watch`, it builds again after each change. */
import { build } from "vite";

// Any other value makes a development build, which contains the path of the checkout.
process.env["NODE_ENV"] = "production";

await build({
  configFile: false,
  root: "src/web",
  base: "./",
  logLevel: "warn",
  build: {
    outDir: "../../dist/web",
    emptyOutDir: true,
    // The content security policy allows no inline code, and every browser that runs the UI
    // preloads modules.
    modulePreload: { polyfill: false },
    assetsInlineLimit: 0,
    license: { fileName: "licenses.md" },
    watch: process.argv.includes("--watch") ? {} : null,
  },
});
