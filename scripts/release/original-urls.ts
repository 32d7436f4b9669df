import { readFileSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";

import type { Plugin } from "esbuild";

/** Keeps each module's own `import.meta.url`, by which some locate the package's files. */
export function originalUrls(entry: string): Plugin {
  return {
    name: "original-urls",
    setup({ onLoad }) {
      onLoad({ filter: /\.js$/ }, ({ path }) => {
        if (!path.startsWith(`${resolve("dist")}/`)) return undefined;
        const fromEntry = JSON.stringify(relative(dirname(entry), path));
        const url = `new URL(${fromEntry}, import.meta.url).href`;
        return { contents: readFileSync(path, "utf8").replaceAll("import.meta.url", url) };
      });
    },
  };
}
