import { existsSync } from "node:fs";
import { isIP } from "node:net";
import { homedir } from "node:os";
import { resolve } from "node:path";

import { parseSwitch, parseTags, splitCommas } from "../contract/schema/text-checks.ts";
import { localAccessModes, type LocalAccess } from "../core/access/local-access.ts";
import { adviseOnDuration, parseDuration, unitsMs } from "../core/duration.ts";
import { BlanketError } from "../core/errors.ts";
import { adviseOnSize, parseSize } from "../core/input/size.ts";
import { limits } from "../core/limits.ts";
import { type EnforcementMode, enforcementModes } from "../core/resources/enforcement.ts";
import { isGpuId } from "../core/resources/gpu-mask.ts";

/**
 * Parsers for single settings. `named` is the setting as the user wrote it (`--http`,
 * `BLANKET_HTTP`, `http in node.toml`). All of them throw CONFIG_INVALID.
 */

const namePattern = /^[A-Za-z0-9](?:[A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$/;

/** A node name is restricted because it appears in tags, worker ids and host names. */
export function readName(text: string, named: string): string {
  if (namePattern.test(text)) return text;
  throw invalid(
    named,
    `${shown(text)}, which is not a valid node name; use up to 63 letters, digits, dots and dashes, such as rabbit`,
  );
}

/** Accepts `HOST:PORT`, `[IPV6]:PORT`, or a bare port, which means 127.0.0.1. */
export function readAddress(text: string, named: string): { host: string; port: number } {
  const match = /^(?:(?<host>\[[^\]]+\]|[^:[\]]+):)?(?<port>\d{1,5})$/.exec(text.trim());
  const host = (match?.groups?.["host"] ?? "127.0.0.1").replace(/^\[(.*)\]$/, "$1");
  const port = Number(match?.groups?.["port"]);
  const isBracketed = text.trim().startsWith("[");
  if (match !== null && port <= 65_535 && isBracketed === (isIP(host) === 6)) {
    return { host, port };
  }
  throw invalid(
    named,
    `${shown(text)}, which is not a valid listen address; use HOST:PORT, such as 127.0.0.1:8773`,
  );
}

/** Resolves the path against `directory`. No shell has seen it, so this expands `~` and `$HOME`. */
export function readPath(text: string, named: string, directory: string): string {
  if (text === "" || text.includes("\0")) {
    throw invalid(named, "not a valid path; give a file or directory, or omit the setting");
  }
  const home = /^(?:~|\$HOME|\$\{HOME\})(?=\/|$)/.exec(text)?.[0];
  if (home !== undefined) return resolve(homedir(), `.${text.slice(home.length)}`);
  const path = resolve(directory, text);
  if (!/^(?:[~$]|%\w+%)/.test(text) || existsSync(path)) return path;
  throw invalid(
    named,
    `${shown(text)}, but only ~/ and $HOME/ are expanded; write the full path, or start a relative one with ./`,
  );
}

/** Resolves a path, and leaves a package name unchanged. */
export function readStoreModule(name: string, named: string, directory: string): string {
  return /^(?:\.\.?|~)\//.test(name) ? readPath(name, named, directory) : name;
}

/** A fixed number, or a range for `auto`. Without `max`, the range ends at the number of CPUs. */
export type SlotsSetting = number | { readonly min: number; readonly max?: number };

export function readSlots(text: string, named: string): SlotsSetting {
  const word = text.trim().toLowerCase();
  if (word === "auto") return { min: 0 };
  if (/^\d+$/.test(word) && Number(word) <= limits.slotsMax) return Number(word);
  const [min = NaN, max = NaN] = /^auto:(\d+)-(\d+)$/.exec(word)?.slice(1).map(Number) ?? [];
  if (min <= max && max >= 1 && max <= limits.slotsMax) return { min, max };
  const advice = word.startsWith("auto")
    ? `use auto, or auto:MIN-MAX such as auto:1-6, with MIN at most MAX and MAX from 1 to ${limits.slotsMax}`
    : `use an integer from 0 (run no tasks) to ${limits.slotsMax}, auto, or a range such as auto:1-6`;
  throw invalid(named, `${shown(text)}; ${advice}`);
}

export function readSize(text: string, named: string): number {
  const bytes = parseSize(text);
  if (bytes !== undefined && bytes > 0) return bytes;
  throw invalid(
    named,
    `${shown(text)}; ${bytes === 0 ? "use a positive size" : adviseOnSize(text)}`,
  );
}

export function readGpuMemory(text: string, named: string): number {
  const bytes = readSize(text, named);
  if (bytes >= limits.memoryBytesMin) return bytes;
  throw invalid(named, `${bytes} bytes; use at least 1MB, with a unit, such as "1GB"`);
}

export function readGpuCount(text: string, named: string): number {
  if (/^[1-9]\d{0,8}$/.test(text.trim())) return Number(text);
  throw invalid(named, `${shown(text)}; use a whole number of GPUs, at least 1`);
}

export function readTimeoutMax(text: string, named: string): number {
  const ms = parseDuration(text);
  if (ms === undefined) throw invalid(named, `${shown(text)}; ${adviseOnDuration(text)}`);
  if (ms >= unitsMs.s) return ms;
  throw invalid(named, `${shown(text)}; use at least 1s, or remove it for no limit`);
}

export function readLogBytes(text: string, named: string): number {
  const bytes = readSize(text, named);
  if (bytes >= limits.logBytesMaxMin) return bytes;
  throw invalid(named, `${shown(text)}; use at least ${limits.logBytesMaxMin} bytes`);
}

/** Requests per second. */
export function readRate(text: string, named: string): number {
  const rate = Number(text);
  if (/^\d+$/.test(text.trim()) && Number.isSafeInteger(rate)) return rate;
  throw invalid(named, `${shown(text)}; use a positive integer, or 0 for no limit`);
}

export function readTags(given: string | readonly string[], named: string): readonly string[] {
  try {
    return parseTags(given);
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new BlanketError("CONFIG_INVALID", `${named}: ${why}`, { setting: named }, cause);
  }
}

export function readNames(text: string): readonly string[] {
  return splitCommas(text);
}

/** `none` is the empty list, because an empty variable counts as unset. */
export function readGpus(text: string, named: string): readonly string[] {
  const ids = text.trim() === "none" ? [] : splitCommas(text);
  if (ids.every(isGpuId)) return [...new Set(ids)];
  throw invalid(named, `${shown(text)}; list indexes or UUIDs of GPUs, such as 2,3, or use none`);
}

/** The error leaves out the value, which may contain a password. */
export function readProxy(text: string, named: string): string {
  const url = URL.parse(text.includes("://") ? text : `http://${text}`);
  if (text === "" || (url && /^https?:$/.test(url.protocol) && url.href.endsWith(`${url.host}/`)))
    return text;
  throw invalid(
    named,
    "not an HTTP proxy; use http://[USER:PASSWORD@]HOST:PORT, and percent-encode any / ? or # in the password",
  );
}

export function readSwitch(text: string, named: string): boolean {
  const value = parseSwitch(text);
  if (value !== undefined) return value;
  throw invalid(named, `${shown(text)}; use true or false`);
}

export function readLocalAccess(text: string, named: string): LocalAccess {
  const mode = localAccessModes.find((each) => each === text.trim().toLowerCase());
  if (mode !== undefined) return mode;
  throw invalid(named, `${shown(text)}; use all, owner or token`);
}

export function readEnforcement(text: string, named: string): EnforcementMode {
  const mode = enforcementModes.find((each) => each === text.trim().toLowerCase());
  if (mode !== undefined) return mode;
  throw invalid(named, `${shown(text)}; use auto, polling or off`);
}

/** The name or number of a Unix user or group. It must not look like an option. */
export function readAccountName(text: string, named: string): string {
  if (/^(?!-)[^\p{Cc}:]+$/u.test(text)) return text;
  throw invalid(named, `${shown(text)}, which is not the name of a Unix user or group`);
}

/** Users, and groups with an `@` before their name. */
export function readAccounts(entries: readonly string[], named: string): readonly string[] {
  for (const entry of entries) readAccountName(entry.replace(/^@/, ""), `an entry of ${named}`);
  return entries;
}

function shown(text: string): string {
  return JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}…` : text);
}

/** `rest` completes the sentence "<named> is". */
function invalid(named: string, rest: string): BlanketError {
  return new BlanketError("CONFIG_INVALID", `${named} is ${rest}.`, { setting: named });
}

/** The address below which a browser finds `/ui/`, without a final slash. May be empty. */
export function readWebUrl(text: string, named: string): string {
  if (text.trim() === "") return "";
  const url = URL.parse(text.trim());
  if (url === null || !/^https?:$/.test(url.protocol) || url.href !== url.origin + url.pathname) {
    throw invalid(
      named,
      "not a plain web address; use one such as http://rabbit.local:8773, without a password, a query or a fragment",
    );
  }
  return url.origin + url.pathname.replace(/(?:\/ui)?\/*$/, "");
}
