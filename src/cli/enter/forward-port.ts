// Decides which port of a task `forward` leads to, and asks the task's node about it.

import type { Client } from "../../client/client.ts";
import { BlanketError, type ErrorCode, errorKinds } from "../../core/errors.ts";
import { portNameOf } from "../../core/resources/ports.ts";
import type { ExitFrame } from "../../core/stream/frames.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { readWholeNumber } from "../flags/read-flag.ts";
import { shortId } from "../present/short-id.ts";

export interface PortChoice {
  /** The name or the number of the task's port. */
  readonly port: string;
  readonly localPort: number | undefined;
  /** The user gave only a number, and may have meant it as the task's port. */
  readonly isLocalPortAlone: boolean;
}

/** Reads the arguments after the task. @throws COMMAND_INVALID */
export function choosePort(
  task: Pick<TaskView, "id" | "ports" | "private">,
  first: string | undefined,
  second: string | undefined,
): PortChoice {
  const { id, ports } = task;
  const names = ports.map(portNameOf);
  const only = names.length === 1 ? names[0] : undefined;
  // The name of a port starts with a letter.
  const isNumber = /^\d/.test(first ?? "");
  if (isNumber && second === undefined && only !== undefined)
    return { port: only, localPort: readLocalPort(first), isLocalPortAlone: true };
  const rest = { localPort: readLocalPort(second), isLocalPortAlone: false };
  const port = first ?? only ?? "";
  if (isNumber) return { port: String(readWholeNumber("PORT", port, 1, 65_535)), ...rest };
  if (names.includes(port)) return { port, ...rest };
  if (task.private) {
    const message = `give the name of a port that ${shortId(id)} shares: ${names.join(", ")}.`;
    throw new BlanketError("COMMAND_INVALID", message);
  }
  const message =
    names.length === 0
      ? `${shortId(id)} has no named ports; give the number of the port on which it listens, as in \`blanket forward ${shortId(id)} 8787\`.`
      : `give the number of a port of ${shortId(id)}, or one of its names: ${names.join(", ")}.`;
  throw new BlanketError("COMMAND_INVALID", message);
}

function readLocalPort(text: string | undefined): number | undefined {
  return text === undefined ? undefined : readWholeNumber("LOCAL_PORT", text, 0, 65_535);
}

/** Whether no later request of this caller can succeed. */
export function isForGood({ code }: BlanketError): boolean {
  return ["forbidden", "unauthenticated", "unknown"].includes(errorKinds[code]);
}

/** The last is the answer through a proxy that passes no WebSockets. */
const refusals: readonly ErrorCode[] = ["STREAM_REFUSED", "FEATURE_UNSUPPORTED", "BODY_MALFORMED"];

/**
 * Asks whether the task listens, without connecting, because some servers accept only one
 * connection. Undefined if the node cannot say now.
 * @throws if a connection would be refused whether or not the task listens
 */
export async function probePort(
  client: Client,
  id: string,
  port: string,
): Promise<ExitFrame | undefined> {
  const brief = { canResume: true };
  try {
    const { frames } = await client.openStream("forward", id, { probe: port }, undefined, brief);
    for await (const frame of frames) if (frame.kind === "exit") return frame;
  } catch (error) {
    if (!(error instanceof BlanketError) || isForGood(error)) throw error;
    if (refusals.includes(error.code)) throw error;
  }
  return undefined;
}
