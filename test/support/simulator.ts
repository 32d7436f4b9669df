import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";

export const simulator = fileURLToPath(new URL("../sim/main.ts", import.meta.url));

/** Runs `npm run sim` with these flags and returns its output and exit code. */
export function runSimulator(...flags: readonly string[]) {
  return run(simulator, flags);
}

/** The same for `npm run sim:months`. */
export function runMonths(...flags: readonly string[]) {
  return run(fileURLToPath(new URL("../sim/months/main.ts", import.meta.url)), flags);
}

function run(
  script: string,
  flags: readonly string[],
): Promise<{ readonly code: number | null; readonly output: string }> {
  return new Promise((resolve) => {
    const child = execFile(process.execPath, [script, ...flags], (_error, stdout, stderr) =>
      resolve({ code: child.exitCode, output: stdout + stderr }),
    );
  });
}
