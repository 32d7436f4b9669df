/** Runs the demo and retakes the README's picture. It needs `chromium` on the PATH. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

import { chromium } from "playwright-core";

const picture = { path: "docs/images/web-ui.png", bytesMax: 300_000 };

const executablePath = execFileSync("sh", ["-c", "command -v chromium"], {
  encoding: "utf8",
}).trim();
const launcher = fileURLToPath(new URL("../bin/blanket", import.meta.url));
const dev = spawn(launcher, ["dev", "3", "--demo"], { stdio: ["ignore", "pipe", "inherit"] });
const ended = once(dev, "exit");
try {
  const png = await capture(await addressOfUi());
  if (png.length > picture.bytesMax) {
    throw new Error(`the picture has ${png.length} bytes, but may have ${picture.bytesMax}`);
  }
  mkdirSync(dirname(picture.path), { recursive: true });
  writeFileSync(picture.path, png);
  console.log(`Wrote ${picture.path} (${Math.round(png.length / 1_000)} kB).`);
} finally {
  dev.kill("SIGTERM");
  await ended;
}

/** Keeps reading afterwards, because the cluster stops when nobody reads its output. */
function addressOfUi(): Promise<string> {
  return new Promise((resolve, reject) => {
    createInterface({ input: dev.stdout })
      .on("line", (line) => line.startsWith("Web UI: ") && resolve(line.slice("Web UI: ".length)))
      .on("close", () => reject(new Error("the demo did not start")));
  });
}

async function capture(url: string): Promise<Buffer> {
  const browser = await chromium.launch({ executablePath });
  try {
    const viewport = { width: 1_240, height: 664 };
    const page = await browser.newPage({
      viewport,
      deviceScaleFactor: 2,
      reducedMotion: "reduce",
    });
    await page.goto(`${url}tasks/daily-sales`);
    // Halfway through its array step, the workflow has steps in every state.
    await page.getByText("3/6", { exact: true }).waitFor({ timeout: 120_000 });
    await page.getByText("3 running", { exact: true }).waitFor();
    return await page.screenshot();
  } finally {
    await browser.close();
  }
}
