import type { Person } from "../core/access/owner.ts";
import type { QueuePlace } from "../core/placement/fair-share.ts";
import { counted, countText } from "./count.ts";

/** A list shows owners only if it has more than one. */
export function hasSeveralOwners(
  rows: readonly { readonly owner?: string; readonly private?: true }[],
): boolean {
  return rows.some((row) => row.private ?? row.owner !== rows[0]?.owner);
}

const namedMax = 5;

/** Such as `3 of ci, 1 of root`. */
export function countsByOwner(counts: QueuePlace["ahead"]): string {
  const named = counts
    .slice(0, namedMax)
    .map(({ owner, tasks }) => `${countText(tasks)} of ${owner}`);
  const rest = counts.slice(namedMax).reduce((sum, { tasks }) => sum + tasks, 0);
  return [...named, ...(rest > 0 ? [`${countText(rest)} of others`] : [])].join(", ");
}

export function describePlace({ place, ahead }: QueuePlace): string {
  if (place === 1) return "It is first in the queue.";
  return `It is number ${countText(place)} in the queue. Tasks ahead: ${countsByOwner(ahead)}.`;
}

/** For nodes that do not confine their tasks. */
export function unconfinedText(nodes: readonly string[]): string {
  return `timeout_max, --own and --max-priority only prevent accidents: a task on ${nodes.join(", ")} can get around them; to enforce them, set task_user there, without local_access = "all"`;
}

/** Says why a private task or schedule shows so little. */
export function privateText({ owner }: { readonly owner: string }): string {
  return `only ${owner} and admins can see its command, logs and files`;
}

export function skippedPrivateText(count: number, noun: "task" | "schedule"): string {
  return `skipped ${counted(count, `private ${noun}`)} of others`;
}

/** The Unix user that a person's task runs as. */
export function accountText({ account, asTaskUser }: Person): string | undefined {
  return asTaskUser ? `${account}; runs as the task user, because its type has secrets` : account;
}

/**
 * Such as ` by ci`. Empty for `local` on a person's work: it would read like another person, but
 * only means that the caller used no token.
 */
export function byText(caller: string, { account }: Person): string {
  return caller === "local" && account ? "" : ` by ${caller}`;
}
