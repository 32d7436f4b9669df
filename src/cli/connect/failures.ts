import type { Client } from "../../client/client.ts";
import { BlanketError, type ErrorCode } from "../../core/errors.ts";

export function hasCode(error: unknown, ...codes: readonly ErrorCode[]): error is BlanketError {
  return error instanceof BlanketError && codes.includes(error.code);
}

const purposes = {
  type: "store task types",
  pool: "have pools",
  pause: "pause task types",
  evacuate: "evacuate nodes",
  restore: "back up or restore a cluster",
  rotation: "rotate the cluster secret",
  "restricted-tokens": "restrict a token to task types",
  owners: "know owners",
  "token-work": "stop a token's work",
};

/** For `catch`: replaces an old node's refusal. By default, that is "no such route". */
export function explainOldNode(
  { url }: Client,
  feature: keyof typeof purposes,
  isOld = ({ code }: BlanketError) => code === "ROUTE_UNKNOWN",
): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof BlanketError && isOld(error))) throw error;
    const message = `the node at ${url} is too old to ${purposes[feature]}; upgrade every node first.`;
    throw new BlanketError("FEATURE_UNSUPPORTED", message, { features: [feature] }, error);
  };
}
