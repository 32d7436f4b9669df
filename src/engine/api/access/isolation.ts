import { isValid } from "../../../core/access/access-token.ts";
import { validSecrets } from "../../../core/access/keyring.ts";
import {
  type IsolationRisk,
  type IsolationStatus,
  keepsPeopleApart,
} from "../../../core/membership/isolation.ts";
import { type IsolationDeps, isIsolated, openNodes } from "../../access/isolation.ts";
import type { PeerGate } from "../../access/peer-gate.ts";
import type { Tokens } from "../../access/tokens.ts";
import type { EngineOptions, EnginePorts } from "../../base/ports.ts";
import { currentIsolation } from "../../named/isolation-record.ts";
import type { NamedIndex } from "../../replica/named-index.ts";

export interface IsolationRiskDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly named: NamedIndex;
  readonly tokens: Tokens;
  readonly peerGate: PeerGate;
}

/** Undefined if no member has accounts. */
export function isolationStatus(
  deps: IsolationDeps & { readonly named: NamedIndex },
): IsolationStatus | undefined {
  const { members, named } = deps;
  if (!members.all().some(({ member, status }) => status !== "retired" && keepsPeopleApart(member)))
    return undefined;
  const { isLifted } = currentIsolation(deps, named.get("accounts", ""));
  const otherwise = isLifted ? "lifted" : "waiting";
  return { state: isIsolated(deps) ? "isolated" : otherwise, openNodes: openNodes(deps) };
}

export function isolationRisks({
  ports,
  options,
  named,
  tokens,
  peerGate,
}: IsolationRiskDeps): readonly IsolationRisk[] {
  const keyring = ports.keyring.read();
  const { exposedGeneration = -1 } = named.get("accounts", "") ?? {};
  const risks: IsolationRisk[] = [...(options.machineRisks?.(validSecrets(keyring)) ?? [])];
  if (keyring.oldestValid.generation <= exposedGeneration)
    risks.push({ kind: "unrotated", subject: "" });
  for (const subject of peerGate.refused()) risks.push({ kind: "refused-node", subject });
  for (const { name, scope, types, account } of tokens.where((each) =>
    isValid(each, ports.clock.now()),
  )) {
    const runsAnyCommand = scope === "submit" && types === undefined;
    if (runsAnyCommand && account === undefined) risks.push({ kind: "token", subject: name });
  }
  return risks;
}
