import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";

export const simulator = fileURLToPath(new URL("../sim/main.ts", import.meta.url));

/** Runs `npm run sim` with these flags and returns its output and exit code. */
export function runSimulator(
  ...flags: readonly string[]
): Promise<{ readonly code: number | null; readonly output: string }> {
  return new Promise((resolve) => {
    const child = execFile(process.execPath, [simulator, ...flags], (_error, stdout, stderr) =>
      resolve({ code: child.exitCode, output: stdout + stderr }),
    );
  });
}
