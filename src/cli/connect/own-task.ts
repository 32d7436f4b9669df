import { setTimeout as sleep } from "node:timers/promises";

import { type Client, createClient } from "../../client/client.ts";
import { BlanketError } from "../../core/errors.ts";
import { say } from "../terminal/terminal.ts";
import { configuredUrl } from "./configured-url.ts";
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
  return {
    client: createClient({ url: settings.url, token: settings.token, ca: settings.ca }),
    id,
    attempt: env["BLANKET_ATTEMPT"] ? { attempt: Number(env["BLANKET_ATTEMPT"]) } : {},
  };
}

const restartMinutesMax = 5;
const pauseMs = 500;

/**
 * Repeats an idempotent request while the task's node restarts. The task outlives its node, and
 * would fail if it depends on the command's exit code.
 */
export async function acrossRestart(send: () => Promise<unknown>): Promise<void> {
  const giveUpAtMs = performance.now() + restartMinutesMax * 60_000;
  for (let isWaiting = false; ; isWaiting = true) {
    try {
      await send();
      return;
    } catch (error) {
      if (!isRestarting(error, isWaiting) || performance.now() >= giveUpAtMs) throw error;
      if (!isWaiting) {
        say(`The task's node is not available; waiting for up to ${restartMinutesMax} minutes.`);
      }
      await sleep(pauseMs);
    }
  }
}

function isRestarting(error: unknown, wasDown: boolean): boolean {
  if (!(error instanceof BlanketError)) return false;
  // A node that has just started needs a moment to reach the task's voters.
  if (error.code === "TASK_UNDECIDED") return wasDown;
  if (error.code === "NODE_STOPPING" || error.code === "STORE_UNAVAILABLE") return true;
  const isDown = ["ECONNREFUSED", "ECONNRESET", "EPIPE"].includes(String(error.details["reason"]));
  return error.code === "NODE_UNREACHABLE" && isDown;
}
