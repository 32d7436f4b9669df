// How far this cluster's restore has got.

import { BlanketError } from "../../core/errors.ts";
import { assertReady } from "../base/session.ts";
import type { NamedIndex } from "../replica/named-index.ts";

type PhaseDeps = Parameters<typeof assertReady>[0] & { readonly named: NamedIndex };

export function refusal(message: string): BlanketError {
  return new BlanketError("TRANSITION_ILLEGAL", message);
}

/** The whole backup was restored before the resume, so what is absent now was deleted since. */
export function isResumed({ named }: PhaseDeps): boolean {
  return named.get("restore", "")?.phase === "resumed";
}

export function assertLoading(deps: PhaseDeps, backupAt: number): void {
  assertReady(deps);
  const restore = deps.named.get("restore", "");
  if (restore?.backupAt === backupAt && restore.phase !== "paused") return;
  throw refusal("no restore of this backup is in progress; run `blanket restore FILE`.");
}
