import { hash } from "node:crypto";

import type { FileReference } from "../../../src/core/task/file-reference.ts";
import type { Submission } from "../../../src/core/task/submission.ts";
import type { Control } from "../../../src/ports/control/control.ts";

/** The file that goes with an order, and has its name as content. */
export function fileOf(order: string): FileReference {
  const sizeBytes = Buffer.byteLength(order);
  return { path: "order.txt", sha256: hash("sha256", order), sizeBytes };
}

/** Submits as the command line does: first the file, then the task that names it. */
export async function submitWhole(control: Control, submission: Submission) {
  if (submission.files.length > 0) {
    const order = new TextEncoder().encode(submission.environment["ORDER"] ?? "");
    await control.upload(ReadableStream.from([order]));
  }
  return control.submit(submission, "user");
}
