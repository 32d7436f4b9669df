// The program that a standby runs instead of `cat` if its run has values to mask.

import { readFileSync, readSync, writeSync } from "node:fs";

import { createMasker, withoutRestOfValue } from "../../core/log/masker.ts";
import { codeOf } from "../error-code.ts";
import { fullDiskRetryMs, isFullDisk } from "./disk.ts";
import { valuesInNote } from "./standby.ts";

/** Copies stdin to stdout until it ends. */
export function copyMasked(): void {
  const values = valuesInNote(readFileSync("/proc/self/fd/5", "utf8"));
  const masker = createMasker(values);
  const buffer = Buffer.allocUnsafe(64 * 1024);
  const read = (): Uint8Array => buffer.subarray(0, readSync(0, buffer));
  // The keeper may have died holding the first half of a value.
  write(masker.push(withoutRestOfValue(read(), values)));
  for (let chunk = read(); chunk.length > 0; chunk = read()) write(masker.push(chunk));
  write(masker.end());
}

/** Waits while the disk is full. Any other failure loses these bytes, and the task goes on. */
function write(bytes: Uint8Array): void {
  let written = 0;
  const writeSome = (): number => (written += writeSync(1, bytes, written));
  while (written < bytes.length) {
    const code = codeOf(writeSome);
    if (code === undefined) continue;
    if (!isFullDisk(code)) return;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, fullDiskRetryMs);
  }
}
