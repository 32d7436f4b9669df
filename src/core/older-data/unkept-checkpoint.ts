// Release 0.2.0 deleted the files of a checkpoint when their task ended, but its record still names
// them. Later releases keep the files, and mark them with `isKept`.

interface WithFiles {
  readonly tree?: { readonly isKept?: true };
}

/** The checkpoint of an ended task, unless its files are gone. */
export function keptCheckpoint<T extends WithFiles>(checkpoint: T | undefined): T | undefined {
  return checkpoint?.tree && !checkpoint.tree.isKept ? undefined : checkpoint;
}
