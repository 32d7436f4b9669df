// The zone and the placement that an import gives its jobs, and how a job remembers them.

import { slug } from "../../core/schedule/imported-name.ts";
import { importedJob, noteLabels, sourceLabel } from "../../core/schedule/imported.ts";
import { pinnedNode } from "../../core/schedule/runs.ts";
import { atBoot } from "../../core/spec/schedule-definition.ts";
import type { Existing, ImportOptions } from "./crontab-schedules.ts";
import { isOwnFile } from "./sources.ts";

/** `node` matters even with `isAnywhere`, because `@reboot` is always pinned. */
export type Settings = Pick<ImportOptions, "timezone" | "isAnywhere" | "node">;

export function settingsLabels({ timezone, isAnywhere, node }: Settings): Record<string, string> {
  return {
    [noteLabels.settings]: `${isAnywhere ? "anywhere" : "pinned"} ${timezone}`,
    [noteLabels.node]: node,
  };
}

/** Those of the job's last import, however it was edited since. A job may have no such note. */
export function notedSettings({ task: { labels = {} } }: Existing): Settings | undefined {
  const [placement, timezone] = labels[noteLabels.settings]?.split(" ") ?? [];
  const node = labels[noteLabels.node];
  if (timezone === undefined || node === undefined) return undefined;
  return { timezone, isAnywhere: placement === "anywhere", node };
}

export function isBootJob({ when }: Pick<Existing, "when">): boolean {
  return when.toLowerCase() === atBoot;
}

/** The node to which an import pinned the job. Undefined if none did, or if that is not known. */
export function importedFor(one: Existing): string | undefined {
  const noted = notedSettings(one);
  if (noted !== undefined) return noted.isAnywhere && !isBootJob(one) ? undefined : noted.node;
  const node = pinnedNode(one.task.tags);
  if (node === undefined || !isOwnFile(one.task.labels?.[sourceLabel])) return node;
  // The first import puts its node into the name, and one that pins the job later sets `nodes`.
  const names = [one.name, one.name.replace(/-\d+$/, "")];
  const isNamedAfter = names.some((name) => name.endsWith(`-${slug(node)}`));
  const wasPinnedLater = one.nodes === 1 && names.some((name) => /-[\da-f]{6}$/.test(name));
  return isNamedAfter || wasPinnedLater ? node : undefined;
}

/** The zone that the job has without `CRON_TZ`. Undefined if that is not known. */
export function defaultZoneOf(one: Existing): string | undefined {
  const { environment } = one.task;
  const variables = { ...environment, ...importedJob(environment["DEFAULT_COMMAND"])?.variables };
  return notedSettings(one)?.timezone ?? (variables["CRON_TZ"] ? undefined : one.timezone);
}
