import { setTimeout as delay } from "node:timers/promises";

import { type Answer, connect, type Connection } from "../keep-alive.ts";

export interface Load {
  readonly method: string;
  readonly path: string;
  readonly body?: string;
  readonly perSecond: number;
  readonly durationMs: number;
  /** Opened beforehand. A request that finds them all busy is not sent. */
  readonly connections: number;
}

/** `elapsedMs` counts from the time at which the request was sent. */
type OnAnswer = (answer: Answer, elapsedMs: number) => void;

/**
 * Sends requests at a fixed rate, whether or not the earlier ones have been answered. Resolves with
 * the number sent once all have their answers, and rejects if a connection fails.
 */
export async function prepareLoad(
  url: string,
  { method, path, body, perSecond, durationMs, connections }: Load,
): Promise<(onAnswer: OnAnswer) => Promise<number>> {
  const idle: Connection[] = [];
  // One at a time, because a burst would overflow the listen queue.
  while (idle.length < connections) {
    const connection = connect(url);
    await connection.ask("GET", "/health/ready");
    idle.push(connection);
  }
  return async (onAnswer) => {
    const failures: unknown[] = [];
    async function send(connection: Connection): Promise<void> {
      const sentAt = performance.now();
      try {
        onAnswer(await connection.send(method, path, body), performance.now() - sentAt);
      } catch (error) {
        failures.push(error);
      }
      idle.push(connection);
    }

    const start = performance.now();
    let [due, sent] = [0, 0];
    while (performance.now() - start < durationMs && failures.length === 0) {
      for (; due < ((performance.now() - start) * perSecond) / 1_000; due += 1) {
        // The one that has been idle longest, so that the node closes none for being idle.
        const connection = idle.shift();
        if (connection === undefined) continue;
        sent += 1;
        void send(connection);
      }
      await delay(2);
    }
    while (idle.length < connections) await delay(20);
    for (const connection of idle) connection.close();
    if (failures.length > 0) throw failures[0];
    return sent;
  };
}
