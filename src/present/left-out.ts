import { shownName } from "../core/file-name.ts";
import { firstNames } from "./count.ts";

/** `pattern` is a match in `.blanketignore`, and `ignored` one of Git's. */
type Cause = "pattern" | "repository" | "dotenv" | "ignored";

export interface LeftOut {
  readonly path: string;
  readonly cause: Cause;
}

const namedMax = 5;

/** Names what no `.blanketignore` has asked to leave out, private files and short paths first. */
export function leftOutText(leftOut: readonly LeftOut[]): string {
  const rankOf = ({ path, cause }: LeftOut) =>
    cause === "ignored" ? path.slice(0, -1).split("/").length : 0;
  const paths = leftOut
    .filter(({ cause }) => cause !== "pattern")
    .map((one) => ({ path: one.path, rank: rankOf(one) }))
    .toSorted((a, b) => a.rank - b.rank)
    .map(({ path }) => path);
  return shownName(firstNames(paths, namedMax));
}
