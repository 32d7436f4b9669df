// Which channels a schedule alerts. Default channels are looked up each time and never stored in
// the schedule, so that a change of the nodes' configuration reaches all schedules.

import type { Schedule } from "../../core/schedule/schedule.ts";
import type { AlertsView } from "../../core/schedule/view.ts";
import { defaultEvents, type NotifyRule, toNotifyView } from "../../core/spec/notify-rule.ts";
import { requiring, type TaskSpec } from "../../core/spec/spec.ts";
import { entryOfTask } from "../files/submitted-files.ts";
import {
  type ChannelNodesDeps,
  defaultChannels,
  isUnaddressed,
  recipientWarnings,
} from "../membership/channel-nodes.ts";

/** The schedule's rule, or else its type's, or else the default. It asks no other node. */
export function ruleOf(deps: ChannelNodesDeps, schedule: Schedule): NotifyRule | undefined {
  return chosenRule(deps, schedule) ?? defaultRuleFor(deps, schedule);
}

export function defaultRule(deps: ChannelNodesDeps): NotifyRule | undefined {
  const to = defaultChannels(deps);
  return to.length === 0 ? undefined : { on: defaultEvents, to };
}

/** A channel that writes only to people is no default for a schedule without an account. */
function defaultRuleFor(deps: ChannelNodesDeps, { account }: Schedule): NotifyRule | undefined {
  const to = defaultChannels(deps).filter(
    (name) => account !== undefined || !isUnaddressed(deps, name),
  );
  return to.length === 0 ? undefined : { on: defaultEvents, to };
}

/** Says why a schedule alerts nobody although there are default channels. */
export function defaultWarnings(deps: ChannelNodesDeps, schedule: Schedule): readonly string[] {
  if (ruleOf(deps, schedule) !== undefined) return [];
  return recipientWarnings(deps, defaultChannels(deps), schedule.account);
}

/** Gives the default rule to the checked spec of a run, unless a rule was chosen for it. */
export function withDefaultRule(
  deps: ChannelNodesDeps,
  schedule: Schedule,
  spec: TaskSpec,
): TaskSpec {
  // The check has dropped a rule that names nobody.
  const isSilenced = chosenRule(deps, schedule)?.to.length === 0;
  if (spec.notify !== undefined || isSilenced) return spec;
  const notify = defaultRuleFor(deps, schedule);
  return notify === undefined ? spec : requiring({ ...spec, notify }, "notify");
}

export function alertsOf(deps: ChannelNodesDeps, schedule: Schedule): AlertsView | null {
  const rule = ruleOf(deps, schedule);
  if (rule === undefined) return null;
  return { ...toNotifyView(rule), isDefault: chosenRule(deps, schedule) === undefined };
}

function chosenRule(
  { ports }: ChannelNodesDeps,
  { definition: { task }, notify }: Schedule,
): NotifyRule | undefined {
  const type = entryOfTask(ports, task)?.type;
  return task.notify ?? (type === undefined ? notify : type.notify);
}
