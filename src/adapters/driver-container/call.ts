import { type Host, variablesOf } from "./runtime.ts";

export const messageBytesMax = 600;
const callTimeoutMs = 60_000;

/** Runs a runtime's client, and returns its output. @throws if it fails */
export async function call(
  host: Host,
  [program = "", ...rest]: readonly string[],
): Promise<string> {
  const { execa } = await import("execa");
  const { failed, stdout, stderr, shortMessage } = await execa(program, rest, {
    env: variablesOf(host, /^(?!BLANKET_)/),
    extendEnv: false,
    cwd: "/",
    stdin: "ignore",
    timeout: callTimeoutMs,
    reject: false,
  });
  if (failed) throw new Error(`${shortMessage}: ${stderr.slice(0, messageBytesMax)}`);
  return stdout;
}
