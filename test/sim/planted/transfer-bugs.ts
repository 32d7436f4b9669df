import type { Bugs } from "./bug.ts";

/** Flaws in how large files move between nodes. */
export const transferBugs: Bugs = {
  "copy-ahead-trusted": {
    what: "a submission does not wait for the copies of its large files",
    changes: [
      {
        file: "src/engine/files/replicate-blobs.ts",
        text: "return (await store(node)) ? [node] : storeOnNext();",
        fault: "void store(node); return [node];",
      },
    ],
  },
  "reads-out-of-order": {
    what: "I74: a node asks a peer for results in another order than it merges them",
    changes: [
      {
        file: "src/engine/files/read-many.ts",
        text: "own.map(({ read }) => read)",
        fault: "own.map(({ read }) => read).toReversed()",
      },
    ],
  },
  "resumed-at-wrong-byte": {
    what: "a resumed transfer skips a byte",
    changes: [
      {
        file: "src/engine/files/fetch-blobs.ts",
        text: "start: offset,",
        fault: "start: offset + 1,",
      },
    ],
  },
};
