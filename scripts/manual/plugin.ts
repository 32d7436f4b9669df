import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join, parse } from "node:path";

import type { Plugin } from "vite";

import { buildManual } from "./manual.ts";
import { readSources } from "./sources.ts";

/**
 * Answers the import of the index with `?manual`: it adds the manual and its images to the assets,
 * and exports the manual's URL. All pages share one file, because the search needs them all.
 */
export function manualPlugin(checkout: string): Plugin {
  return {
    name: "manual",
    load(id) {
      if (!id.endsWith("?manual")) return undefined;
      const addAsset = (file: string, source: string | Uint8Array): string => {
        const { name, ext } = parse(file);
        // Browsers keep assets forever, so the name must change with the content.
        const fileName = `assets/${name}-${hash("sha256", source).slice(0, 8)}${ext}`;
        this.emitFile({ type: "asset", fileName, source });
        return fileName;
      };
      const sources = readSources(checkout);
      for (const file of sources.documents.keys()) this.addWatchFile(join(checkout, file));
      const manual = buildManual(sources, (file) => {
        const image = readFileSync(join(checkout, file));
        return { src: addAsset(file, image), ...sizeOf(file, image) };
      });
      return `export default ${JSON.stringify(addAsset("manual.json", JSON.stringify(manual)))};`;
    },
  };
}

/** Without a size, an image that loads late would push the linked section out of the window. */
function sizeOf(file: string, image: Buffer): { readonly width: string; readonly height: string } {
  if (file.endsWith(".png")) {
    return { width: `${image.readUInt32BE(16)}`, height: `${image.readUInt32BE(20)}` };
  }
  const [, width, height] = /viewBox="\S+ \S+ (\S+) ([^"]+)"/.exec(image.toString()) ?? [];
  if (width === undefined || height === undefined) {
    throw new Error(`${file} has no known size; use a PNG, or an SVG with a viewBox.`);
  }
  return { width, height };
}
