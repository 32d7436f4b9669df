import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

import { renderCommandReference } from "./command-reference.ts";
import { renderConfigKeys } from "./config-keys.ts";
import { renderMetricTable } from "./metric-table.ts";

/** What stands in front of this line on a page is written by hand. */
const marker =
  "<!-- From here on `npm run docs` writes this page: change what the code says of itself. -->";

type PageName = "cli.md" | "config.md" | "metrics.md";

const references: Readonly<Record<PageName, () => string | Promise<string>>> = {
  "cli.md": renderCommandReference,
  "config.md": renderConfigKeys,
  "metrics.md": renderMetricTable,
};

/** Pages of docs/ with a part that is made. */
export const pageNames = Object.keys(references) as readonly PageName[];

/** Where a page is. */
export function pagePath(name: PageName): string {
  return fileURLToPath(new URL(`../../docs/${name}`, import.meta.url));
}

/** A page with its made part as it should be. */
export async function writtenPage(name: PageName): Promise<string> {
  const [byHand = ""] = readFileSync(pagePath(name), "utf8").split(marker);
  return `${byHand}${marker}\n\n${await references[name]()}`;
}
