/** Must match package.json; a test checks that. */
export const version = "0.6.0";

/** The source commit, with `-dirty` if it had uncommitted changes. Filled in by the build. */
export const commit: string | null = null;
