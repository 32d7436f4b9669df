import { createHash } from "node:crypto";

import { parseTaskType, relaxTaskType } from "../contract/task-type/file.ts";
import { limits } from "../core/limits.ts";
import { isTypeName, typeNameAdvice } from "../core/spec/type-name.ts";
import type { LoadedType } from "../core/task-type/type-entry.ts";
import type { Params } from "./session.ts";

/** Validates a type from a driver's handshake like a file. Its driver defaults to that plug-in. */
export function loadOfferedType(plugin: string, name: string, offered: Params): LoadedType {
  const text = JSON.stringify("steps" in offered ? offered : { driver: plugin, ...offered });
  const digest = createHash("sha256").update(text).digest("hex");
  const invalid = (message: string) => ({ name, digest, document: null, problems: [{ message }] });
  if (!isTypeName(name)) return invalid(`its name is not valid: ${typeNameAdvice}.`);
  if (Buffer.byteLength(text) > limits.typeFileBytesMax) {
    return invalid(`it is larger than ${limits.typeFileBytesMax} bytes.`);
  }
  if ("files_to_include" in offered) {
    return invalid("a plug-in's type has no directory for files_to_include; remove that key.");
  }
  const document = relaxTaskType(JSON.parse(text) as Params);
  const reading = parseTaskType(name, document);
  return reading.kind === "type"
    ? { name, digest, document, type: reading.type, problems: [] }
    : { name, digest, document, problems: reading.problems };
}
