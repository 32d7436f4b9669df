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
import { hasAccount, nodesWithAccount } from "../../execution/absent-accounts.ts";
import type { Members } from "../../membership/members.ts";
import { currentIsolation } from "../../named/isolation-record.ts";
import type { NamedIndex } from "../../replica/named-index.ts";

export interface IsolationRiskDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly named: NamedIndex;
  readonly members: Members;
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

export async function isolationRisks(deps: IsolationRiskDeps): Promise<readonly IsolationRisk[]> {
  const { ports, options, named, tokens, peerGate } = deps;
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
  return [...risks, ...(await orphans(deps))];
}

/** The tokens and schedules of people who have left. A new user of that name would inherit them. */
async function orphans(deps: IsolationRiskDeps): Promise<readonly IsolationRisk[]> {
  const { ports, options, named, members, tokens } = deps;
  if (options.hasAccounts !== true) return [];
  const owned: Required<IsolationRisk>[] = [];
  for (const { name, account } of tokens.where((each) => isValid(each, ports.clock.now())))
    if (account !== undefined) owned.push({ kind: "orphaned-token", subject: name, account });
  for (const { name, value } of named.all("schedule")) {
    const { account } = value;
    if (account !== undefined) owned.push({ kind: "orphaned-schedule", subject: name, account });
  }
  const peers = members.others().filter((id) => members.find(id)?.member.hasAccounts);
  const found = await Promise.all(
    [...Map.groupBy(owned, ({ account }) => account)].map(async ([account, risks]) => {
      if (await hasAccount(ports, account)) return [];
      return (await nodesWithAccount(deps, peers, account)).length > 0 ? [] : risks;
    }),
  );
  return found.flat();
}
