import { formatToml, parseToml } from "../../../config/parse-toml.ts";
import { sameData } from "../../../core/compare.ts";
import type { Settings } from "../request.ts";

/** Sets or removes keys of a config file, and keeps its comments. Undefined if it cannot. */
export function withSettings(text: string, settings: Settings): string | undefined {
  if (Object.keys(settings).length === 0) return text;
  // It is not UTF-8, and would be damaged.
  if (text.includes("\uFFFD")) return undefined;
  let result = text.replace(/^\uFEFF/, "");
  for (const [key, value] of Object.entries(settings)) {
    if (sameData(documentOf(result)?.[key] ?? null, value)) continue;
    if (value === null) {
      result = result.replace(new RegExp(String.raw`^${key}\s*=.*\r?\n?`, "m"), "");
      continue;
    }
    const line = formatToml({ [key]: value }).trim();
    const old = new RegExp(String.raw`^${key}\s*=\s*(?:\[[^\]]*\]|"[^"\n]*"|'[^'\n]*'|\w+)`, "m");
    const isSet = documentOf(result)?.[key] !== undefined;
    result = isSet ? result.replace(old, () => line) : `${line}\n${result}`;
  }
  const wanted = Object.entries({ ...documentOf(text), ...settings }).filter(
    ([, value]) => value !== null,
  );
  return sameData(documentOf(result), Object.fromEntries(wanted)) ? result : undefined;
}

export function documentOf(text: string): Readonly<Record<string, unknown>> | undefined {
  const reading = parseToml(Buffer.from(text));
  return reading.kind === "document" ? reading.document : undefined;
}
