import { limits } from "../../src/core/limits.ts";

/** The settings of a node whose submitted tasks expire after a week. */
export const weekly = { retention: { successMs: limits.retentionMs, errorMs: limits.retentionMs } };
