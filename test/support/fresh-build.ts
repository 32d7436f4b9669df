import { execFileSync } from "node:child_process";
import { globSync, statSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../..", import.meta.url));

/** Each `output` is the last file that its command writes. */
const builds = [
  {
    command: ["npm", "run", "-s", "build"],
    output: "dist/cli/outline/outlines.json",
    sources: [
      "src/*.json",
      "src/!(web)/**/*.{ts,tsx,json}",
      "scripts/{bundle,cli-image,outline,to-ascii}.ts",
      "package.json",
      "tsconfig.json",
    ],
  },
  {
    command: [process.execPath, "scripts/build-web.ts"],
    output: "dist/web/index.html",
    sources: [
      "src/web/**/*.*",
      "scripts/{build-web,manual/*}.ts",
      "README.md",
      "docs/**/*.{md,png,svg}",
    ],
  },
] as const;

/**
 * Global setup for the suites that run dist/. Rebuilds it if any source file is newer, so that they
 * never test stale code.
 */
export default function freshBuild(): void {
  for (const { command, output, sources } of builds) {
    const changedAt = Math.max(...globSync(sources, { cwd: root }).map(modifiedAt));
    const [program, ...args] = command;
    if (changedAt > modifiedAt(output))
      execFileSync(program, args, { cwd: root, stdio: "inherit" });
  }
}

function modifiedAt(path: string): number {
  return statSync(join(root, path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

if (import.meta.main) freshBuild();
