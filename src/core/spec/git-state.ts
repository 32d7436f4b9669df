// The Git commits that a task's files came from. @see docs/files-reference.md#git-commits

/** It has no branch or remote, because a remote's URL can hold a token. */
export type GitState = {
  readonly commit: string;
  /** Some of the files that were sent are changed, untracked or ignored, or one was deleted. */
  readonly isModified?: boolean;
};

/** Git names objects by SHA-1 or SHA-256. */
const commit = "[0-9a-f]{40}(?:[0-9a-f]{24})?";

export const commitPattern = `^${commit}$`;

/** The header `Blanket-Cwd-Git`. A node that does not know a header ignores it. */
export const gitHeaderPattern = `^${commit}(?:-modified)?$`;

export function formatGitHeader(state: GitState): string {
  return state.isModified ? `${state.commit}-modified` : state.commit;
}

/** `text` matches `gitHeaderPattern`. */
export function parseGitHeader(text: string): GitState {
  const [id = "", mark] = text.split("-");
  return { commit: id, ...(mark !== undefined && { isModified: true }) };
}
