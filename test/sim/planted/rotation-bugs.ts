import type { Bugs } from "./bug.ts";

/** Flaws in rotating the cluster secret. */
export const rotationBugs: Bugs = {
  "revoked-early": {
    what: "a node revokes the old secret before the others have stored the new one",
    story: "killed-in-rotation",
    changes: [
      {
        file: "src/engine/rotation/rotate.ts",
        text: "withStored(keyring, next)",
        fault: "withOlderRevoked(keyring, next)",
      },
    ],
  },
  "revoked-unconfirmed": {
    what: "a rotation is reported before the other members have revoked the old secret",
    story: "concurrent-rotations",
    changes: [
      {
        file: "src/engine/rotation/rotate.ts",
        text: "const finished = await exchangeWithAll(deps);",
        fault: "const finished = switched;",
      },
    ],
  },
};
