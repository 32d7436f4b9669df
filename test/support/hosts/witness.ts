import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { OnLost } from "../../../src/core/spec/user-fields.ts";

/** One line that a task has written while it ran. */
export interface Sighting {
  /** `overlap`: as it started, another attempt of the same task was still alive. */
  readonly what: "start" | "end" | "overlap";
  readonly id: string;
  readonly kind: OnLost;
  readonly attempt: number;
  readonly host: string;
  /** Seconds since 1970. */
  readonly at: number;
}

/**
 * What tasks did, told by themselves: nodes may err about it, or lie. All hosts of a test write to
 * the same file.
 */
export interface Witness {
  /** Has the types `hold`, `rerun` and `skip`, named after their `on_lost`. */
  readonly types: string;
  /** By task, in the order in which it happened. */
  read(): ReadonlyMap<string, readonly Sighting[]>;
  dispose(): void;
}

export const kinds: readonly OnLost[] = ["hold", "rerun", "skip"];

export function createWitness(): Witness {
  const place = mkdtempSync(join(tmpdir(), "blanket-witness-"));
  const types = join(place, "types");
  const file = join(place, "seen");
  mkdirSync(join(place, "alive"));
  mkdirSync(types);
  for (const kind of kinds) writeFileSync(join(types, `${kind}.toml`), typeFile(kind, place));

  return {
    types,
    read() {
      const text = existsSync(file) ? readFileSync(file, "utf8") : "";
      const sightings = text.trimEnd().split("\n").filter(Boolean).map(parseSighting);
      return Map.groupBy(sightings, ({ id }) => id);
    },
    dispose: () => rmSync(place, { recursive: true, force: true }),
  };
}

/**
 * A file lock tells of an overlap without clocks: it lasts until the last process of an attempt is
 * gone.
 */
function typeFile(kind: OnLost, place: string): string {
  return `
on_lost = "${kind}"
tags = ["bash"]
command = '''
say() {
  echo "$1 $BLANKET_TASK_ID ${kind} $BLANKET_ATTEMPT $BLANKET_NODE $EPOCHREALTIME" >> ${place}/seen
}
exec 9>> "${place}/alive/$BLANKET_TASK_ID"
flock --nonblock 9 || say overlap
say start
sleep "$RUNS_FOR"
say end
'''
[[environment.default]]
name = "RUNS_FOR"
value = "0.5"
`;
}

function parseSighting(line: string): Sighting {
  const [what, id = "", kind, attempt, host = "", at] = line.split(" ");
  return {
    what: what as Sighting["what"],
    id,
    kind: kind as OnLost,
    attempt: Number(attempt),
    host,
    at: Number(at),
  };
}
