// What a task would lack on an older node. It does not require these features, because such tasks
// ran on those nodes before, and most of them well.

import { gangVariablesFeature, shebangFeature, supports } from "../../core/features.ts";
import { isGang } from "../../core/gang/gang.ts";
import { needsOf } from "../../core/placement/eligible.ts";
import { interpreterOf, obeysShebang, scriptOf } from "../../core/task-type/shebang.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";

interface OlderNodesDeps {
  readonly ports: EnginePorts;
  readonly members: Members;
}

export function olderNodeWarnings(
  { ports, members }: OlderNodesDeps,
  spec: TaskSpec,
): readonly string[] {
  // Every submission comes here, and looking up a type reads the disk.
  const requires = [gangVariablesFeature, shebangFeature];
  if (members.all().every(({ member }) => supports({ requires }, member.features))) return [];
  const type = ports.types.lookup(spec.type)?.type;
  const steps = (spec.workflow && type?.steps) ?? [];
  const lacking = (feature: string): string =>
    members
      .eligible(needsOf(spec))
      .filter((id) => members.find(id)?.member.features?.includes(feature) === false)
      .map(members.nameOf)
      .join(", ");
  const hasGang = isGang(spec) || steps.some(({ gang }) => gang !== undefined);
  const hasScript = [type, ...steps.map(({ work }) => work.kind === "inline" && work.type)].some(
    (one) =>
      one && obeysShebang(one) && interpreterOf(scriptOf(one.command.source, spec.environment)),
  );
  const [forGang, forScript] = [
    hasGang && lacking(gangVariablesFeature),
    hasScript && lacking(shebangFeature),
  ];
  return [
    forGang &&
      `ranks on ${forGang} get no BLANKET_INTERFACE or BLANKET_RANK0_PORT_NAME; if the command needs them, upgrade Blanket there`,
    forScript &&
      `${forScript} would ignore the #! line and run the command in bash; upgrade Blanket there, or choose another node with a tag`,
  ].flatMap((warning) => warning || []);
}
