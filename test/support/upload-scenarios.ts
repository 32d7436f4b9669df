import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

import { parse } from "smol-toml";

import { tempDirectory } from "./temp-directory.ts";

const text = readFileSync(join(import.meta.dirname, "upload-scenarios.toml"), "utf8");
const { prelude, case: cases } = parse(text) as { prelude: string; case: object[] };

export const uploadScenarios = cases.map((one) => ({ cwd: "p", files: ["."], told: [], ...one }));

/** Makes the scenario's files. Returns the directory around `p`, and the variables for Git. */
export async function prepare({ before }: { readonly before: string }) {
  const home = await tempDirectory();
  const env = { GIT_CONFIG_GLOBAL: join(home, "gitconfig"), GIT_CONFIG_NOSYSTEM: "1" };
  const options = { cwd: home, env: { PATH: process.env["PATH"], ...env }, stdio: "pipe" } as const;
  execFileSync("sh", ["-c", prelude + before], options);
  return { home, env };
}

export function withoutIgnoreFiles(paths: readonly string[]): readonly string[] {
  return paths.filter((path) => path !== "" && !path.endsWith(".gitignore")).toSorted();
}
