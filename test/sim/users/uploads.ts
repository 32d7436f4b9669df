import { hash } from "node:crypto";

import { BlanketError } from "../../../src/core/errors.ts";
import type { FileReference } from "../../../src/core/spec/file-reference.ts";
import type { Submission } from "../../../src/core/spec/submission.ts";
import type { Control } from "../../../src/ports/control/control.ts";
import type { Machine } from "../host/machine.ts";
import { largeBytes, pieceBytes } from "../host/sim-transfers.ts";
import type { World } from "../world.ts";
import { asPersonIfIsolated } from "./conversion.ts";

/** The file that goes with an order. Its content is the order's name, repeated to fill its size. */
function fileOf(order: string, sizeBytes = Buffer.byteLength(order)): FileReference {
  return { path: "order.txt", sha256: hash("sha256", Buffer.alloc(sizeBytes, order)), sizeBytes };
}

/** In the seeds with large uploads, most files are large. */
export function anyFile({ hasLargeUploads, chance }: World, order: string): FileReference {
  const isLarge = hasLargeUploads && chance.holds(0.7);
  return isLarge ? fileOf(order, largeBytes + chance.below(4 * pieceBytes)) : fileOf(order);
}

/** Submits as the command line does: first the file, then the task that names it. */
export async function submitWhole(
  world: World,
  machine: Machine,
  control: Control,
  submission: Submission,
) {
  for (const { sizeBytes } of submission.files) {
    const content = Buffer.alloc(sizeBytes, submission.environment["ORDER"] ?? "");
    if (sizeBytes < largeBytes) await control.upload(ReadableStream.from([content]));
    else await sendLarge(world, machine, control, submission, content);
  }
  return control.submit(asPersonIfIsolated(world, control, submission), "user");
}

/**
 * As client/uploads/send-blobs.ts: asks for a copy ahead before and during the upload, and resumes
 * after a broken connection. Some clients do not wait for that copy.
 */
async function sendLarge(
  { chance, timeline, trace }: World,
  machine: Machine,
  control: Control,
  task: Submission,
  content: Uint8Array,
): Promise<void> {
  const blob = { sha256: hash("sha256", content), sizeBytes: content.length };
  const daemon = machine.daemons();
  const copyAhead = () => control.copyUploads({ blobs: [blob], task });

  /** Never ends if the daemon dies meanwhile. */
  function pause(): Promise<void> {
    return new Promise((resolve) => {
      timeline.after(chance.float() * 300, () => {
        if (machine.daemons() === daemon) void machine.ask(async () => resolve());
      });
    });
  }

  async function* pieces(offset: number): AsyncGenerator<Uint8Array> {
    for (let position = offset; position < content.length; position += pieceBytes) {
      yield content.subarray(position, position + pieceBytes);
      await Promise.all([copyAhead(), pause()]);
      if (chance.holds(0.05)) throw new BlanketError("UPLOAD_INVALID", "the upload broke off.");
    }
  }

  await copyAhead();
  while (!(await control.findUploads([blob.sha256])).has(blob.sha256)) {
    const offset = control.receivedBytes(blob.sha256);
    await control.upload(pieces(offset), { ...blob, offset }).catch((error: unknown) => {
      if (!(error instanceof BlanketError && error.code === "UPLOAD_INVALID")) throw error;
    });
  }
  trace.count(machine.name, "large upload", () => blob.sha256);
  while (chance.holds(0.8)) {
    const { state, node } = await copyAhead();
    if (state === "done" && node !== null) trace.count(machine.name, "copied ahead", () => node);
    if (state !== "copying") return;
  }
}
