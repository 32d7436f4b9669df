import { isSecretName, masked, maskValue } from "../../../core/task-type/mask.ts";

const string = String.raw`"""[^]*?"""|'''[^]*?'''|"(?:[^"\\\n]|\\.)*"?|'[^'\n]*'?`;
const assignment = new RegExp(String.raw`([\w-]+)(["']?\s*=\s*)(${string})`, "g");
/** A table starts at its header or its brace. */
const tableStart =
  /(?=^[ \t]*\[\[?[\w."-]+\]\]?[ \t]*(?:#.*)?$)|(?=\{\s*(?:name|value|description|type)\s*=)/m;
const commandKeys = new Set(["command", "wait_for"]);

/**
 * Masks the strings in a type's text that a node would mask, so that a draft does not store them.
 * It reads no TOML, because a draft is invalid for most of the time.
 */
export function withoutHiddenValues(text: string): string {
  return text.split(tableStart).map(maskTable).join("");
}

function maskTable(table: string): string {
  const declared = /\bname\s*=\s*["'](\w+)["']/.exec(table)?.[1] ?? "";
  return table.replaceAll(assignment, (whole, key: string, equals: string, value: string) => {
    // The `secret` of a hook is only a name.
    if (commandKeys.has(key) || key === "secret" || /^["']{0,2}$/.test(value)) return whole;
    const isHidden = isSecretName(key === "value" ? declared : key);
    return key + equals + (isHidden ? `"${masked}"` : maskValue("", value));
  });
}
