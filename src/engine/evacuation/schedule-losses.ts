import type { NodeId } from "../../core/ids.ts";
import type { ScheduleLoss } from "../../core/membership/removal.ts";
import { isSubmittedType, runTypeName } from "../../core/spec/submitted-file.ts";
import { entryOfTask } from "../files/submitted-files.ts";
import { channelsOn, type ChannelNodesDeps } from "../membership/channel-nodes.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import { ruleOf } from "../schedules/alerts.ts";

export interface ScheduleLossDeps extends ChannelNodesDeps {
  readonly named: NamedIndex;
}

/**
 * The types and channels that schedules use, that `nodes` have, and that no live node will keep.
 */
export function scheduleLosses(
  deps: ScheduleLossDeps,
  nodes: readonly NodeId[],
): readonly ScheduleLoss[] {
  const { ports, options, members, named } = deps;
  const stayers = [options.nodeId, ...members.others()].filter(
    (id) => !nodes.includes(id) && !members.isLeaving(id),
  );
  const typesOn = (id: NodeId): readonly string[] =>
    id === options.nodeId
      ? ports.types.all().flatMap(({ name, type }) => (type ? name : []))
      : Object.keys(members.find(id)?.member.types ?? {});
  const uses = named.all("schedule").map(({ name, value }) => {
    const { task } = value.definition;
    const types = new Set([task.type]);
    for (const each of types) {
      for (const { work } of entryOfTask(ports, { ...task, type: each })?.type?.steps ?? [])
        if (work.kind === "type") types.add(work.name);
    }
    if (isSubmittedType(task.type)) types.add(runTypeName);
    const notify = ruleOf(deps, value);
    return { name, type: [...types], channel: notify?.to ?? [] };
  });

  function lost(kind: ScheduleLoss["kind"], namesOn: typeof typesOn): readonly ScheduleLoss[] {
    const kept = new Set(stayers.flatMap(namesOn));
    return [...new Set(nodes.flatMap(namesOn))].flatMap((name) => {
      const users = kept.has(name) ? [] : uses.filter((use) => use[kind].includes(name));
      const schedules = users.map((use) => use.name).toSorted();
      return schedules.length === 0 ? [] : { kind, name, schedules };
    });
  }

  return [...lost("type", typesOn), ...lost("channel", (id) => Object.keys(channelsOn(deps, id)))];
}
