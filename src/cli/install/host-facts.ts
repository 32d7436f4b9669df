// Whether a host can run a node, as far as its shell can tell.

import type { Release } from "../../config/installed.ts";
import { formatDuration } from "../../core/duration.ts";
import { orUndefined } from "../../core/errors.ts";
import { clockOffsetMsMax } from "../../present/health/nodes.ts";
import type { Place } from "./request.ts";

export interface HostFacts extends Place {
  /** Such as `Linux x86_64`. */
  readonly system: string;
  /** As Node.js names it. Undefined if Blanket has no build for it. */
  readonly arch: string | undefined;
  /** Such as `glibc 2.36`. Empty for another C library. */
  readonly libc: string;
  /** False if `ldconfig` cannot tell. */
  readonly lacksLibatomic: boolean;
  readonly freeBytes: number;
  /** How far its clock is at least ahead of this machine's. */
  readonly clockOffsetMs: number;
  /** The installed version; empty if there is none. */
  readonly current: string;
  readonly release: Release | undefined;
  /** The version that a rollback returns to; empty if there is none. */
  readonly previous: string;
}

const architectures: Readonly<Record<string, string>> = {
  "Linux x86_64": "x64",
  "Linux aarch64": "arm64",
};
/** What the builds of Node.js 26 need. */
const glibcMinorMin = 28;
/** The program, and the 256 MiB below which `doctor` calls a disk full. */
const freeMegabytesMin = 450;

/** The host has read its clock between `askedAt` and `answeredAt`. */
export function readHostFacts(
  told: Readonly<Record<string, string>>,
  askedAt: number,
  answeredAt: number,
): HostFacts {
  const { system = "", libc = "", prefix = "", current = "", time = "", free, scope } = told;
  const at = Number.parseFloat(time) * 1_000;
  return {
    system,
    arch: architectures[system],
    libc,
    lacksLibatomic: told["libatomic"] === "0",
    freeBytes: Number(free || Infinity) * 1_024,
    clockOffsetMs: at - Math.min(Math.max(at, askedAt), answeredAt),
    current,
    release: orUndefined(() => JSON.parse(told["release"] ?? "") as Release),
    previous: told["previous"] ?? "",
    prefix,
    isSystem: scope === "system",
  };
}

/** Why an archive cannot be installed there, if it cannot. */
export function whyUnfit(facts: HostFacts): string | undefined {
  const { system, arch, libc, freeBytes, prefix } = facts;
  if (arch === undefined) return `it is ${system}, and a node needs Linux on x64 or arm64.`;
  if (Number(/^glibc 2\.(\d+)/.exec(libc)?.[1] ?? 0) < glibcMinorMin) {
    return `it has ${libc || "no glibc"}, and this build needs glibc 2.${glibcMinorMin} or newer; upgrade the system, or see docs/install-reference.md#alpine-and-other-systems.`;
  }
  if (facts.lacksLibatomic)
    return "it lacks libatomic, which Node.js needs; install the package libatomic1 there, or libatomic on Fedora and RHEL.";
  if (freeBytes >= freeMegabytesMin * 1e6) return undefined;
  return `the disk of ${prefix} has ${Math.floor(freeBytes / 1e6)} MB free, and a node needs ${freeMegabytesMin} MB; free some space, or choose another disk with \`add --prefix\`.`;
}

export function whyClockWrong({ clockOffsetMs }: HostFacts): string | undefined {
  if (!(Math.abs(clockOffsetMs) > clockOffsetMsMax)) return undefined;
  const offset = formatDuration(Math.round(Math.abs(clockOffsetMs) / 1_000) * 1_000);
  return `its clock is ${offset} ${clockOffsetMs > 0 ? "ahead of" : "behind"} this machine's, and nodes must agree within 2s; sync both clocks with NTP.`;
}
