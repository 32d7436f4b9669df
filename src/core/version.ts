/** Blanket's version; package.json says the same, which a test checks. */
export const version = "0.2.0";

/** What it was built from, with `-dirty` where that was changed since; the build writes it here. */
export const commit: string | null = null;
