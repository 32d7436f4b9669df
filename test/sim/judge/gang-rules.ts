import type { GangTry } from "../../../src/core/spec/gang-try.ts";
import type { RunRequest } from "../../../src/ports/runner.ts";
import type { Machine } from "../host/machine.ts";
import { placeOf, specOf, type Stored } from "./group-book.ts";

/** The try of its gang that this member belongs to, as far as it has reached any disk. */
export function tryOf(member: Stored): GangTry | undefined {
  return member.group?.tries.get(specOf(member).member?.gang?.number ?? 0);
}

function membersIn(gang: Stored, number: number): readonly Stored[] {
  return gang.members.filter((each) => specOf(each).member?.gang?.number === number);
}

/** Why this attempt of a gang's member must not start here (I29). */
export function gangStartFault(
  member: Stored,
  machine: Machine,
  { attempt, environment }: RunRequest,
): string | undefined {
  const { group } = member;
  if (group === undefined || specOf(member).member?.gang === undefined) return undefined;
  const { go, number, refused } = tryOf(member) ?? {};
  if (go === undefined) return "its gang has not decided to start (I29)";
  const own = go[placeOf(member).index];
  if (own?.attempt !== attempt || !machine.hasBeen(own.node))
    return "its gang has decided on another attempt (I29)";
  if (new Set(go.map(({ node }) => node)).size !== specOf(group).array?.total)
    return "its gang is not on distinct nodes (I29)";
  const members = membersIn(group, number);
  const isReady = (each: Stored): boolean => {
    const rank = placeOf(each).index;
    return each.readyAttempts.has(go[rank].attempt) && refused[rank] < go[rank].attempt;
  };
  if (members.filter(isReady).length < go.length) return "not all members were ready (I29)";
  const hosts = go.map(({ host }) => host).join(",");
  if (environment["BLANKET_HOSTS"] !== hosts) return "it has other hosts (I29)";
  if (environment["BLANKET_INTERFACE"] !== `if-${own.host}`)
    return "it has another interface (I29)";
  member.environment = environment;
  return portFault(
    member,
    members.find((each) => placeOf(each).index === 0),
  );
}

function portFault({ environment }: Stored, first: Stored): string | undefined {
  const wrong = Object.keys(environment)
    .filter((name) => name.startsWith("PORT_"))
    .find(
      (name) =>
        !first.environment || environment[`BLANKET_RANK0_${name}`] !== first.environment[name],
    );
  return wrong && `it lacks the ${wrong} of rank 0 (I29)`;
}

/** Why a member that has just reached its first disk must not exist (I23, I29). */
export function newGangMemberFault(gang: Stored, member: Stored): string | undefined {
  const same = membersIn(gang, specOf(member).member.gang.number);
  const twin = same.find(
    (each) => each !== member && placeOf(each).index === placeOf(member).index,
  );
  if (twin !== undefined) return `${twin.record.id} has the same rank and try (I23)`;
  const open = gang.members.find((each) => !same.includes(each) && each.ends.size === 0);
  return open ? `${open.record.id} of another try has not ended (I29)` : resumeFault(gang, member);
}

/** The gang counts a member's end, so the next try cannot miss what was saved before that (I35). */
function resumeFault(gang: Stored, { record }: Stored): string | undefined {
  const last = gang.members.find((each) => each.record.id === record.retryOf);
  if (last === undefined) return undefined;
  const { shared, tree, text } = record.checkpoint ?? {};
  // It has only the files of rank 0, which checkpoint-rules.ts checks.
  if (shared !== undefined && tree === undefined && text === "" && !last.alwaysEndedSaved)
    return undefined;
  if (record.checkpoint === undefined)
    return last.alwaysEndedSaved ? "it lacks the checkpoint of its rank (I35)" : undefined;
  const isOwn = placeOf(last).index === record.decided.spec.member.index;
  return isOwn && last.checkpoints.has(record.checkpoint.text)
    ? undefined
    : "it has a checkpoint that its rank did not save (I35)";
}

/** What is wrong with the outcome of a gang that has just ended (I25). */
export function gangEndFault(gang: Stored): string | undefined {
  const { value, spec } = gang.record.decided;
  if (value.phase !== "CLOSED" || value.outcome?.kind !== "success") return undefined;
  const members = membersIn(gang, spec.progress.gang.number);
  const succeeded = members.filter(({ ends }) => ends.has("SUCCESS")).length;
  return succeeded === spec.array.total ? undefined : "it succeeds, but a member did not (I25)";
}
