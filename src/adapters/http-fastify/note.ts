import { BlanketError } from "../../core/errors.ts";
import { exceedsBytes } from "../../core/input/text.ts";
import { limits } from "../../core/limits.ts";

/** Checks the note of a progress or finish report. @throws FIELD_INVALID if it is too long */
export function checkNote(note: string | undefined): void {
  if (note === undefined || !exceedsBytes(note, limits.progressNoteBytesMax)) return;
  throw new BlanketError(
    "FIELD_INVALID",
    `note is longer than ${limits.progressNoteBytesMax} bytes; shorten it.`,
    { field: "note" },
  );
}
