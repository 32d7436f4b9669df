// Releases before the baseline cannot run beside this one, so none is installed, and no node of
// this release is started next to one. @see docs/install.md#upgrade

import type { Release } from "../../config/installed.ts";
import { baselineRelease, isTooOld } from "../../core/features.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import { harmless } from "../../present/harmless.ts";
import { upgradeRemedy } from "../../present/older-nodes.ts";

export const tooOldText = `older than ${baselineRelease.version}`;

/** False if the installation has no `release.json`, like a checkout. */
export function isReleaseTooOld(release: Release | undefined): boolean {
  return release !== undefined && isTooOld(release.features);
}

/** Takes the name of a version's directory, such as `0.5.0-3fa94c01b2d7`. */
export function whyTooOldToReturn(version: string | undefined): string | undefined {
  const [number] = version?.split("-") ?? [];
  if (!number || number.localeCompare(baselineRelease.version, "en", { numeric: true }) >= 0)
    return undefined;
  return `cannot go back to ${version}, which is ${tooOldText}; pass another release with --archive instead.`;
}

/** Names the running nodes that are too old. A stopped one can be upgraded, and does not count. */
export function whyClusterTooOld(nodes: readonly NodeView[]): string | undefined {
  const old = nodes.filter(({ state, features, isRefused }) => {
    const isRunning = state === "alive" || state === "suspect";
    return isRefused === true || (isRunning && isTooOld(features));
  });
  if (old.length === 0) return undefined;
  const names = harmless(old.map(({ name, version }) => `${name} (${version})`).join(", "));
  return `a release ${tooOldText} is running on ${names}, and cannot work with this one; ${upgradeRemedy}.`;
}
