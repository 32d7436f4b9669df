import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { type Browser, chromium } from "playwright-core";
import { onTestFinished } from "vitest";

import { tempDirectory } from "../temp-directory.ts";
import { chromiumPath } from "../web-cluster.ts";
import type { SystemdMachine } from "./systemd-machines.ts";

/** Chromium in a machine's network, until the test ends. `rabbit.*` resolves to `server`. */
export async function launchBrowser(
  { host }: SystemdMachine,
  server: SystemdMachine,
): Promise<Browser> {
  const executablePath = join(await tempDirectory(), "chromium");
  const launcher = `#!/bin/sh\nexec nsenter ${host.enter.join(" ")} ${chromiumPath} "$@"\n`;
  writeFileSync(executablePath, launcher, { mode: 0o755 });
  const args = ["--no-proxy-server", `--host-resolver-rules=MAP rabbit.* ${server.address}`];
  const browser = await chromium.launch({ executablePath, args });
  onTestFinished(() => browser.close());
  return browser;
}
