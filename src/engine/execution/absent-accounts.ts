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
import { canEnter } from "./person.ts";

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
 * them have no account or no home here. A directory service may be unable to list its accounts.
 */
export interface AbsentAccounts extends Loop {
  /** Whether this node may claim the person's tasks. False until it has found their account. */
  admits(person: Person): boolean;
}

/** Nothing reports a new account, or a new member of a group. */
const checkEveryMs = 5_000;

type Found = "nothing" | "account" | "home";

interface State {
  readonly deps: AbsentAccountsDeps;
  readonly changed: () => void;
  /** What each person had when this node last looked. */
  readonly found: Map<string, Found>;
  readonly pending: Set<string>;
}

/** `changed` is called when `admits` may give another answer. */
export function createAbsentAccounts(
  deps: AbsentAccountsDeps,
  changed: () => void,
): AbsentAccounts {
  const state: State = { deps, changed, found: new Map(), pending: new Set() };
  if (deps.options.hasAccounts !== true)
    return { start() {}, stop() {}, admits: ({ account }) => account === undefined };
  deps.replica.onPublished(({ record }) => {
    const { spec, value } = record.decided;
    const { account } = valueIn(record, "schedule") ?? spec;
    if (account === undefined || value.phase === "CLOSED") return;
    // Looking for a missing home starts a process, so that is left to the timer.
    if (state.found.get(account) !== "account") void lookUp(state, account);
  });
  return {
    ...createPeriodic(deps.ports.clock, checkEveryMs, () => lookUpAll(state)),
    admits(person) {
      if (person.account === undefined) return true;
      const found = state.found.get(person.account);
      if (found === undefined) void lookUp(state, person.account);
      const exists = found === "account" || found === "home";
      return (exists || runsAs(person) === undefined) && isIsolated(deps);
    },
  };
}

async function lookUp(state: State, name: string): Promise<void> {
  const { found, pending } = state;
  if (pending.has(name)) return;
  pending.add(name);
  const result = await find(state, name);
  pending.delete(name);
  if (found.get(name) === result) return;
  found.set(name, result);
  publish(state);
}

async function find({ deps: { ports }, found }: State, name: string): Promise<Found> {
  const account = await ports.accounts?.find(name);
  if (account === undefined) return "nothing";
  if (found.get(name) === "home") return "home";
  return (await canEnter(ports, { account: name }, account.home)) ? "home" : "account";
}

function lookUpAll(state: State): void {
  const { replica, named } = state.deps;
  const wanted = new Set(named.all("schedule").map(({ value }) => value.account));
  for (const bucket of ["open", "claimed"] as const)
    for (const { account } of replica.rows.bucket(bucket)) wanted.add(account);
  for (const name of state.found.keys()) if (!wanted.has(name)) state.found.delete(name);
  for (const name of wanted) if (name !== undefined) void lookUp(state, name);
  publish(state);
}

function publish({ deps, found, changed }: State): void {
  const { session } = deps;
  if (session.phase !== "ready") return;
  const namesWith = (wanted: Found): readonly string[] =>
    [...found.keys()]
      .filter((name) => found.get(name) === wanted)
      .slice(0, limits.absentAccountsMax);
  const facts = {
    absentAccounts: namesWith("nothing"),
    absentHomes: namesWith("account"),
    awaitsIsolation: found.size > 0 && !isIsolated(deps),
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
