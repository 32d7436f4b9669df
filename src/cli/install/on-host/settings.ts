import { formatToml, parseToml } from "../../../config/parse-toml.ts";
import { sameData } from "../../../core/compare.ts";
import type { Settings } from "../request.ts";

/** Sets keys of a config file, and keeps its comments. Undefined if that is not possible. */
export function withSettings(text: string, settings: Settings): string | undefined {
  if (Object.keys(settings).length === 0) return text;
  // It is not UTF-8, and would be damaged.
  if (text.includes("\uFFFD")) return undefined;
  let result = text.replace(/^\uFEFF/, "");
  for (const [key, value] of Object.entries(settings)) {
    if (sameData(documentOf(result)?.[key], value)) continue;
    const line = formatToml({ [key]: value }).trim();
    const old = new RegExp(String.raw`^${key}\s*=\s*(?:\[[^\]]*\]|"[^"\n]*"|'[^'\n]*'|\w+)`, "m");
    const isSet = documentOf(result)?.[key] !== undefined;
    result = isSet ? result.replace(old, () => line) : `${line}\n${result}`;
  }
  return sameData(documentOf(result), { ...documentOf(text), ...settings }) ? result : undefined;
}

export function documentOf(text: string): Readonly<Record<string, unknown>> | undefined {
  const reading = parseToml(Buffer.from(text));
  return reading.kind === "document" ? reading.document : undefined;
}
