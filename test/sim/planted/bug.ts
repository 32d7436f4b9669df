import type { Mode } from "../simulate.ts";

/** A flaw that the simulation must find. */
export interface Bug {
  /** The failure, with the id of the rule in docs/protocol.md that it breaks, if there is one. */
  readonly what: string;
  /** All of them together make the flaw. */
  readonly changes: readonly Change[];
  /** The story of test/sim/stories that shows it; absent where any life does before long. */
  readonly story?: string;
  /** The mode that shows it, if the default does not. */
  readonly mode?: Mode;
  /** The size of the only clusters that show it. Every seed then has that size. */
  readonly machines?: number;
}

/** `text` stands exactly once in `file`, and is replaced by `fault` when that is loaded. */
export interface Change {
  readonly file: string;
  readonly text: string;
  readonly fault: string;
}

/** By name, as `--bug` takes it. */
export type Bugs = Readonly<Record<string, Bug>>;
