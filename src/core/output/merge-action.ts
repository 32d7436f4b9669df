// What `--get` does with one path. It knows three versions: the one that was sent, the one that the
// task left, and the one that is in the directory now.

/** How a version compares with the one that was sent. A `touched` one has the same content. */
export type Change = "untouched" | "touched" | "changed";

export interface Versions {
  /** Always `changed`, unless the path is where the input came from. */
  readonly task: Change;
  /** Includes deleting the path, and creating it. Always `untouched` outside the uploads. */
  readonly user: Change;
  /** The local version, compared with the task's. */
  readonly local: "absent" | "same" | "different";
  /** Whether a download wrote the local version, before this run began or during it. */
  readonly downloaded: "no" | "earlier" | "meanwhile";
  /** The results go to the place that the inputs came from, as with `-f . --get .`. */
  readonly isInPlace: boolean;
  /** The upload left out the local version, so the task made its own without having seen it. */
  readonly isUnsent?: boolean;
}

export type MergeAction =
  /** The path stays as it is, or stays absent. */
  | "keep"
  | "add"
  /** The local version gets the time and the privacy of the task's. */
  | "update"
  | "replace"
  /** The local version gets another name, and the task's takes its place. */
  | "back-up"
  /** The local version keeps its name, and the task's is saved beside it. */
  | "conflict";

export function mergeAction(versions: Versions): MergeAction {
  const { task, user, local, downloaded, isInPlace, isUnsent } = versions;
  if (task === "untouched") return "keep";
  if (task === "touched" || local === "same")
    return user === "untouched" && local === "same" ? "update" : "keep";
  if (isUnsent && local === "different") return "conflict";
  // The result of a parallel run is not the user's edit, and was not an input of this run.
  if (downloaded === "meanwhile") return "back-up";
  if (user === "changed") return "conflict";
  if (local === "absent") return "add";
  return isInPlace && downloaded === "earlier" ? "replace" : "back-up";
}

/** Python and its tools renew these on every machine, so a conflict there loses no result. */
export function isInCache(path: string): boolean {
  return /(?:^|\/)(?:__pycache__|\.(?:pytest|mypy|ruff)_cache)\//.test(path);
}
