import type { IncomingMessage } from "node:http";

import { BlanketError } from "../core/errors.ts";
import type { WorkerView } from "../core/worker.ts";
import { readEvents } from "./event-reader.ts";
import { notBlanket, unreachable } from "./failures.ts";
import type { Http } from "./http.ts";

/** Workers to add. */
export interface NewWorkers {
  readonly tags: readonly string[];
  readonly count: number;
  /** By name or id; absent for the node that is asked. */
  readonly node?: string;
}

/** Workers that a connection holds. */
export interface AttachedWorkers {
  readonly workers: readonly WorkerView[];
  /** Rejects with NODE_UNREACHABLE once they are gone: with their node, or the one between. */
  readonly lost: Promise<never>;
}

/** A node says something every 5 s. */
const silenceMs = 20_000;

/** Adds workers that end when `signal` aborts or the connection breaks off. */
export async function attachWorkers(
  http: Http,
  workers: NewWorkers,
  signal: AbortSignal,
): Promise<AttachedWorkers> {
  const answer = await http.open({
    method: "POST",
    path: "/worker/",
    timeoutMs: silenceMs,
    body: { kind: "text", text: JSON.stringify({ ...workers, attached: true }) },
    signal,
  });
  answer.setEncoding("utf8");
  const events = readEvents(answer);
  const first = await events.next().catch((error: unknown) => {
    throw unreachable(http.url, error);
  });
  if (first.done === true || first.value.name !== "workers") {
    answer.destroy();
    throw notBlanket(http.url);
  }
  const added = JSON.parse(first.value.data) as readonly WorkerView[];
  return { workers: added, lost: untilLost(http.url, answer, events) };
}

async function untilLost(
  url: string,
  answer: IncomingMessage,
  events: AsyncGenerator,
): Promise<never> {
  try {
    while ((await events.next()).done !== true) continue;
  } catch (error) {
    throw unreachable(url, error);
  } finally {
    answer.destroy();
  }
  throw new BlanketError(
    "NODE_UNREACHABLE",
    "the workers are gone: their node has stopped, or can't be reached.",
    { url },
  );
}
