import { randomBytes } from "node:crypto";
import { join } from "node:path";

import { noopType, withNode } from "../bench-node.ts";
import { run } from "../command.ts";
import type { Figure } from "../figure.ts";
import { runToSuccess } from "./requests.ts";

/** About the environment of a login on a site with Lmod. */
const environmentBytes = 50_000;

export const sealedArray: Figure = {
  id: "sealed-array",
  title: "What an array of `run --here --detach` stores of an environment of 50 kB",
  measure: ({ quick }) =>
    withNode(2, async (node) => {
      const members = quick ? 50 : 1_000;
      const sealedEnvironment = { LARGE: randomBytes(environmentBytes / 2).toString("hex") };
      const task = { type: noopType, cwd: node.directory, array: { range: `1-${members}` } };
      await runToSuccess(node.url, { ...task, sealedEnvironment });
      const data = join(node.directory, "data");
      const large = ["-type", "f", "-size", `+${environmentBytes}c`, "-printf", "%s\\n"];
      const found = await run("find", [join(data, "blobs"), join(data, "results"), ...large]);
      const sizes = found.split("\n").filter(Boolean).map(Number);
      const bytes = sizes.reduce((sum, size) => sum + size, 0);
      const what = `${members.toLocaleString("en")} members`;
      return [
        { what: `${what}: copies`, value: sizes.length, unit: "", budget: { atMost: 1 } },
        { what: `${what}: their size`, value: bytes / 1_000, unit: "kB" },
      ];
    }),
};
