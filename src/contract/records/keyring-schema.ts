import Type from "typebox";

import { limits } from "../../core/limits.ts";

const clusterSecret = Type.Object({
  generation: Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }),
  secret: Type.String({ pattern: "^[0-9a-f]{64}$" }),
});

/** The cluster secrets, as sent to members and stored in `cluster.json`. */
export const keyring = Type.Object({
  cluster: Type.String({ pattern: "^[0-9a-f]{32}$" }),
  active: clusterSecret,
  oldestValid: clusterSecret,
  // The active secret is kept in addition to the newest ones.
  secrets: Type.Immutable(
    Type.Array(clusterSecret, { minItems: 1, maxItems: limits.clusterSecretsMax + 1 }),
  ),
});
