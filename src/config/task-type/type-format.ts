import { locateKeys } from "../../contract/text/locate-keys.ts";
import { decodeText } from "../../core/decode-text.ts";
import { parseToml } from "../parse-toml.ts";
import type { DocumentReading } from "./document.ts";
import { isJsonType, parseJsonType } from "./parse-json-type.ts";
import { isMsgpackType, parseMsgpackType } from "./parse-msgpack-type.ts";
import { readTypeFile } from "./read-type-file.ts";
import { withWrittenNumbers } from "./written-numbers.ts";

export type TypeFormat = "toml" | "json" | "msgpack";

export function formatOf(path: string): TypeFormat {
  if (/\.json$/i.test(path)) return "json";
  return /\.msgpack$/i.test(path) ? "msgpack" : "toml";
}

export function parseDocument(format: TypeFormat, bytes: Uint8Array): DocumentReading {
  if (format === "msgpack") return parseMsgpackType(bytes);
  const parsed = parseText(format, bytes);
  if (parsed.kind === "problem") return parsed;
  const document = withWrittenNumbers(parsed.document, decodeText(bytes).text, (text) => {
    const again = parseText(format, Buffer.from(text));
    return again.kind === "document" && again.document;
  });
  return { ...parsed, document };
}

function parseText(format: "toml" | "json", bytes: Uint8Array): DocumentReading {
  if (format === "json") return parseJsonType(bytes);
  const parsed = parseToml(bytes);
  return parsed.kind === "problem" ? parsed : { ...parsed, places: () => locateKeys(parsed.text) };
}

/**
 * Why a file in a directory of types is not one, or undefined if it is. Such directories also hold
 * data and files like package.json, which must neither be errors nor hide a type of the same name.
 */
export function whyNotAType(path: string): string | undefined {
  const format = formatOf(path);
  if (format === "toml") return undefined;
  const file = readTypeFile(path);
  if (file.kind !== "bytes") return file.kind === "absent" ? "it does not exist." : file.message;
  const isType = (format === "json" ? isJsonType : isMsgpackType)(file.bytes);
  return isType ? undefined : "it is not a task type, because it has neither command nor steps.";
}
