import { join } from "node:path";

import { freeBuffers } from "../../archive/free-buffers.ts";
import type { StreamLine } from "../../contract/keeper/protocol.ts";
import { BlanketError } from "../../core/errors.ts";
import { type Frame, framesOf, type Link, withLength } from "../../core/stream/frames.ts";
import type { RunStream } from "../../ports/runner.ts";
import { connectToKeeper } from "./keeper-socket.ts";
import type { RunnerState } from "./runner-state.ts";
import { startLineOf } from "./start-line.ts";

/** Each stream has a connection of its own, so that a slow one delays nothing else. */
export async function openStream(
  { program, name }: RunnerState,
  { start, ...run }: RunStream,
  signal: AbortSignal,
): Promise<Link> {
  const socket = await connectToKeeper(join(program.dataDirectory, name), "streams");
  if (socket === undefined)
    throw new BlanketError("KEEPER_UNAVAILABLE", "the node's keeper is not running; try again.");
  socket.on("error", () => undefined);
  if (signal.aborted && start) socket.destroy();
  const send = (frame: Frame): Promise<void> =>
    new Promise((resolve) => {
      if (socket.writable) socket.write(withLength(frame), () => resolve());
      else resolve();
    });
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for await (const chunk of socket ?? []) {
      freeBuffers(chunk);
      yield chunk;
    }
  }
  const line: StreamLine = {
    ...run,
    ...(start && { start: startLineOf(start, program) }),
  };
  await send({ kind: "data", bytes: Buffer.from(JSON.stringify(line)) });
  // Only now, so that a run which waits for this client learns that it has left.
  if (signal.aborted) socket.destroy();
  signal.addEventListener("abort", () => socket.destroy());
  return { frames: framesOf(chunks()), send };
}
