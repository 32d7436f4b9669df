import type { Person } from "../../core/access/owner.ts";
import { runsAs } from "../../core/access/person.ts";
import { sameData } from "../../core/compare.ts";
import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { valueIn } from "../../core/named/named.ts";
import { isIsolated } from "../access/isolation.ts";
import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Members } from "../membership/members.ts";
import type { Announce } from "../membership/membership-loop.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";

interface AbsentAccountsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly members: Members;
  readonly announce: Announce;
}

/**
 * Looks up the people who have unfinished tasks or schedules, and tells the other nodes which of
 * them this node lacks. A directory service may be unable to list the accounts that it has.
 */
export interface AbsentAccounts extends Loop {
  /** Whether this node may claim the person's tasks. False until it has found their account. */
  admits(person: Person): boolean;
}

/** Nothing reports a new account, or a new member of a group. */
const checkEveryMs = 5_000;

interface State {
  readonly deps: AbsentAccountsDeps;
  readonly changed: () => void;
  /** Whether each account existed when this node last looked. */
  readonly exists: Map<string, boolean>;
  readonly pending: Set<string>;
}

/** `changed` is called when `admits` may give another answer. */
export function createAbsentAccounts(
  deps: AbsentAccountsDeps,
  changed: () => void,
): AbsentAccounts {
  const state: State = { deps, changed, exists: new Map(), pending: new Set() };
  if (deps.options.hasAccounts !== true)
    return { start() {}, stop() {}, admits: ({ account }) => account === undefined };
  deps.replica.onPublished(({ record }) => {
    const { spec, value } = record.decided;
    const { account } = valueIn(record, "schedule") ?? spec;
    if (account !== undefined && value.phase !== "CLOSED") void lookUp(state, account);
  });
  return {
    ...createPeriodic(deps.ports.clock, checkEveryMs, () => lookUpAll(state)),
    admits(person) {
      if (person.account === undefined) return true;
      const exists = state.exists.get(person.account);
      if (exists === undefined) void lookUp(state, person.account);
      return (exists === true || runsAs(person) === undefined) && isIsolated(deps);
    },
  };
}

async function lookUp(state: State, name: string): Promise<void> {
  const { deps, exists, pending } = state;
  if (pending.has(name)) return;
  pending.add(name);
  const isFound = await hasAccount(deps.ports, name);
  pending.delete(name);
  if (exists.get(name) === isFound) return;
  exists.set(name, isFound);
  publish(state);
}

function lookUpAll(state: State): void {
  const { replica, named } = state.deps;
  const wanted = new Set(named.all("schedule").map(({ value }) => value.account));
  for (const bucket of ["open", "claimed"] as const)
    for (const { account } of replica.rows.bucket(bucket)) wanted.add(account);
  for (const name of state.exists.keys()) if (!wanted.has(name)) state.exists.delete(name);
  for (const name of wanted) if (name !== undefined) void lookUp(state, name);
  publish(state);
}

function publish({ deps, exists, changed }: State): void {
  const { session } = deps;
  if (session.phase !== "ready") return;
  const absent = [...exists].flatMap(([name, isFound]) => (isFound ? [] : name));
  const facts = {
    absentAccounts: absent.slice(0, limits.absentAccountsMax),
    awaitsIsolation: exists.size > 0 && !isIsolated(deps),
  };
  if (!sameData(facts, session.accountFacts)) {
    session.accountFacts = facts;
    deps.announce();
  }
  changed();
}

export async function hasAccount({ accounts }: EnginePorts, name: string): Promise<boolean> {
  return (await accounts?.find(name)) !== undefined;
}

const answerMsMax = 2_000;

/**
 * Asks the nodes, because they announce an absent account only once they have seen its work. A node
 * that does not respond is kept.
 */
export async function nodesWithAccount(
  { ports, options, members }: Pick<AbsentAccountsDeps, "ports" | "options" | "members">,
  nodes: readonly NodeId[],
  name: string,
): Promise<readonly NodeId[]> {
  const answers = await Promise.all(
    nodes.map(async (node) => {
      if (node === options.nodeId) return hasAccount(ports, name);
      const response = await members.rpc.call(node, { kind: "account", name }, answerMsMax);
      return response?.kind !== "account" || response.exists;
    }),
  );
  return nodes.filter((_node, index) => answers[index]);
}
