import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { onTestFinished } from "vitest";

import { eventually } from "./eventually.ts";
import { tempDirectory } from "./temp-directory.ts";

/** Runs Debian's tinyproxy until the test ends. `prefix` can move it to another host. */
export async function startTinyproxy(lines: readonly string[], prefix: readonly string[] = []) {
  const file = join(await tempDirectory(), "tinyproxy.conf");
  writeFileSync(file, `${["Timeout 600", "MaxClients 20", ...lines].join("\n")}\n`);
  const [program, ...args] = [...prefix, "tinyproxy", "-d", "-c", file];
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  let log = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => (log += text));
  await eventually("tinyproxy listens", () => log.includes("Accepting connections"));
}
