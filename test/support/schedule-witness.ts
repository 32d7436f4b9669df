import { existsSync, readFileSync } from "node:fs";

import type { TestNode } from "./node.ts";
import { bashTask } from "./tasks.ts";

/** Creates or changes a schedule whose runs each append their scheduled time to `file`. */
export async function setWitnessed(node: TestNode, name: string, file: string, fields: object) {
  const task = bashTask(`echo "$BLANKET_SCHEDULED_AT" >> ${file}`);
  const answer = await node.request("PUT", `/schedule/${name}`, { task, ...fields });
  if (!answer.ok) throw new Error(`${answer.status} ${await answer.text()}`);
}

/** The scheduled times in the file, in Unix milliseconds, sorted. */
export function witnessed(file: string): number[] {
  const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n").slice(0, -1) : [];
  return lines.map((line) => Date.parse(line)).toSorted((a, b) => a - b);
}
