import { type Client, createClient } from "../../client/client.ts";
import { policies, withRetries } from "../../client/retry.ts";
import { configuredUrl } from "../../config/configured-url.ts";
import { trustMachineCas } from "../../config/trusted-cas.ts";
import { BlanketError } from "../../core/errors.ts";
import { say } from "../terminal/terminal.ts";
import { readConnection } from "./connection.ts";

interface OwnTask {
  /** Uses the task's own token. */
  readonly client: Client;
  readonly id: string;
  /** A field for the request, so that the node refuses it once this attempt has ended. */
  readonly attempt: { readonly attempt?: number };
}

/** The task in which `command` runs, according to the environment. @throws COMMAND_INVALID */
export function ownTask(command: string, flags: Parameters<typeof readConnection>[0]): OwnTask {
  const { env } = process;
  const id = env["BLANKET_TASK_ID"];
  if (id === undefined || id === "") {
    throw new BlanketError(
      "COMMAND_INVALID",
      `\`blanket ${command}\` works only inside a task, and BLANKET_TASK_ID is not set; start a task with \`blanket run -- COMMAND\`.`,
    );
  }
  const token = env["BLANKET_TASK_TOKEN"] || env["BLANKET_TOKEN"];
  const settings = readConnection(flags, { ...env, BLANKET_TOKEN: token }, configuredUrl);
  const loadCas = () => trustMachineCas(env);
  return {
    client: createClient({ url: settings.url, token: settings.token, ca: settings.ca, loadCas }),
    id,
    attempt: env["BLANKET_ATTEMPT"] ? { attempt: Number(env["BLANKET_ATTEMPT"]) } : {},
  };
}

/** Repeats an idempotent request while the task's node restarts. */
export async function acrossRestart(send: () => Promise<unknown>): Promise<void> {
  const minutes = policies.ownNode.patienceMs / 60_000;
  const onOutage = () =>
    say(`The task's node is not available; waiting for up to ${minutes} minutes.`);
  await withRetries(policies.ownNode, send, { onOutage });
}
