import type { Client } from "../../client/client.ts";
import { hasCode } from "../../client/failures.ts";
import { BlanketError } from "../../core/errors.ts";
import { isTaskId } from "../../core/ids.ts";
import { shortId } from "../present/short-id.ts";

const purposes = {
  type: "store task types",
  adopt: "print a schedule as a file, or adopt one",
  "type-sources": "apply with a source",
  preview: "preview a submission",
  accounts: "run tasks as their people",
  whoami: "say who calls it",
  pool: "have pools",
  hooks: "have hooks",
  gpus: "list GPUs",
  pause: "pause task types",
  evacuate: "evacuate nodes",
  restore: "back up or restore a cluster",
  rotation: "rotate the cluster secret",
  "restricted-tokens": "restrict a token to task types",
  links: "create sign-in links",
  owners: "know owners",
  hours: "keep hours by day",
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

/** For a command that gives up on a task because it cannot reach the cluster. */
export function goesOn(error: unknown, id: string, command: "wait" | "logs -f"): unknown {
  if (!hasCode(error, "NODE_UNREACHABLE", "NODE_STOPPING")) return error;
  const short = isTaskId(id) ? shortId(id) : id;
  const [cause] = error.message.split(/(?:[.;] |\.$)(?![^(]*\))/);
  const message = `${cause}. The task ${short} goes on without this command; return to it with \`blanket ${command} ${short}\`.`;
  return new BlanketError(error.code, message, { ...error.details, id }, error);
}
