import { writeFileSync } from "node:fs";

import { BlanketError, orUndefined } from "../../core/errors.ts";
import { harmless } from "../../present/harmless.ts";

/**
 * Returns a function that writes the error that ends a node to `$BLANKET_ERROR_FILE`, for an
 * installer that may not read the journal. Uncaught errors are written too.
 */
export function openErrorFile(): (error: unknown) => void {
  let path = process.env["BLANKET_ERROR_FILE"];
  delete process.env["BLANKET_ERROR_FILE"];

  function keep(error: unknown): void {
    orUndefined(() => {
      const line = harmless(error instanceof BlanketError ? error.message : String(error));
      if (path) writeFileSync(path, `${line}\n`, { mode: 0o600 });
    });
    // A later error is only a consequence.
    path = undefined;
  }

  process.on("uncaughtExceptionMonitor", keep);
  return keep;
}
