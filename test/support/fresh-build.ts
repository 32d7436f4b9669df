import { execFileSync } from "node:child_process";
import { globSync, statSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../..", import.meta.url));

/** Written last by `npm run build`. */
const newestOutput = "dist/cli/outline/outlines.json";
const sources = [
  "src/**/*.{ts,json}",
  "scripts/{bundle,outline}.ts",
  "package.json",
  "tsconfig.json",
];

/**
 * Global setup for the suites that run dist/. Rebuilds it if any source file is newer, so that they
 * never test stale code.
 */
export default function freshBuild(): void {
  const changedAt = Math.max(...globSync(sources, { cwd: root }).map(modifiedAt));
  if (changedAt <= modifiedAt(newestOutput)) return;
  execFileSync("npm", ["run", "-s", "build"], { cwd: root, stdio: "inherit" });
}

function modifiedAt(path: string): number {
  return statSync(join(root, path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
}
