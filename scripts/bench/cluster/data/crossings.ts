import { writeFileSync } from "node:fs";
import { join } from "node:path";

import type { BenchContext, Row } from "../../figure.ts";
import type { Site } from "./site.ts";

/** Large enough that the cluster's own messages do not count. */
const outputBytes = 20_000_000;

/** The output is made on n2, which is not the node that leads the run. */
function workflow(tags: readonly string[]): string {
  return `[steps.make]
tags = ["node:n2"]
command = "head -c ${outputBytes} /dev/urandom >big"
outputs = ["big"]

[steps.use]
tags = ${JSON.stringify(tags)}
needs = ["make"]
command = "test -s inputs/make/big"
`;
}

const nextSteps = { "is pinned to a node": ["node:n3"], "can run anywhere": [] };

/** How often an output crosses the network: the mean of many runs, because hashes break ties. */
export async function measureCrossings(
  { directory, shell, sentBytes }: Site,
  { quick, say }: BenchContext,
): Promise<readonly Row[]> {
  const runs = quick ? 3 : 12;
  const rows: Row[] = [];
  for (const [next, tags] of Object.entries(nextSteps)) {
    const what = `crossings of an output if the next step ${next}`;
    say(what);
    const type = `crossings-${rows.length}`;
    writeFileSync(join(directory, `types/${type}.toml`), workflow(tags));
    const before = sentBytes();
    for (let run = 0; run < runs; run += 1) await shell(`blanket submit ${type} -q --wait`);
    const value = (sentBytes() - before) / (runs * outputBytes);
    rows.push({ what, value, unit: "×", budget: { atMost: 1.1 }, note: `mean of ${runs} runs` });
  }
  return rows;
}
