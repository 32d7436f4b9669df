import { mkdirSync, statSync } from "node:fs";
import { join } from "node:path";

import { expect, it } from "vitest";

import { openCgroups } from "../../../../src/adapters/runner-keeper/cgroup-leaf.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

it.each([
  ["memory", ""],
  ["unified", "blanket-node"],
])("opens only Blanket's own private cgroups in the %s hierarchy", async (controller, own) => {
  const parent = await tempDirectory();
  const names = ["blanket-node", "blanket-0e4f61d2-0123456789ab", "blanket-other.service"];
  for (const name of names) mkdirSync(join(parent, name), 0o700);
  openCgroups({ pids: join(parent, "gone"), [controller]: join(parent, own) });
  const modes = names.map((name) => statSync(join(parent, name)).mode & 0o777);
  expect(modes).toEqual([0o755, 0o755, 0o700]);
});
