import type { Client } from "../../client/client.ts";
import { BlanketError } from "../../core/errors.ts";
import type { Removal } from "../../core/membership/removal.ts";
import { counted } from "../../present/count.ts";
import { removalLosses } from "../present/removal.ts";
import { confirm, say } from "../terminal/terminal.ts";

/** Names any losses, and asks. A script needs `-y` only if there are some. */
export async function confirmRemoval(
  client: Client,
  given: readonly string[],
  isConfirmed: boolean,
): Promise<void> {
  const names = await removable(client, given);
  if (names.length === 0) return;
  const preview = await client.previewRemoval(names);
  const losses = removalLosses(preview);
  const list = names.join(", ");
  if (losses.length > 0) say(`warning: without ${list}, ${losses.join(", and ")}.`);
  const isTerminal = process.stdin.isTTY && process.stderr.isTTY;
  if (isConfirmed || (losses.length === 0 && !isTerminal)) return;
  if (losses.length === 0) say("No task would be stranded or lose its files.");
  if (preview.stranded + preview.blocked + preview.filesLost > 0 || preview.dataLost) {
    say(`To avoid that, start ${list} and run \`blanket drain ${names.join(" ")} --evacuate\`.`);
  }
  await confirm(`Permanently remove ${list}?`);
}

/** Leaves out unknown and live nodes, whose removal fails with its own error. */
async function removable(client: Client, names: readonly string[]): Promise<readonly string[]> {
  const nodes = await client.nodes();
  const kept: string[] = [];
  for (const name of new Set(names)) {
    const matches = nodes.filter((node) => node.name === name || node.id.startsWith(name));
    const isStopped = matches.some(({ state }) => state === "dead" || state === "left");
    // Removed nodes and former voters are not listed.
    if (isStopped || (matches.length === 0 && (await isKnown(client, name)))) kept.push(name);
  }
  return kept;
}

function isKnown(client: Client, name: string): Promise<boolean> {
  return client.previewRemoval([name]).then(
    () => true,
    (error: unknown) => {
      if (error instanceof BlanketError && error.code === "NODE_UNKNOWN") return false;
      throw error;
    },
  );
}

/** Repeats the request while votes keep moving. @throws TASK_UNDECIDED if they stop */
export async function removeNode(client: Client, name: string): Promise<Pick<Removal, "id">> {
  let before = Number.POSITIVE_INFINITY;
  let target = name;
  for (;;) {
    const { id, remaining } = await client.removeNode(target);
    if (remaining === 0) return { id };
    if (remaining >= before) {
      throw new BlanketError(
        "TASK_UNDECIDED",
        `${name} was removed, but ${counted(remaining, "vote")} could not be moved yet; check \`blanket doctor\`, then run \`blanket rm node ${id}\` again.`,
        { id, remaining },
      );
    }
    say(`${name}: ${counted(remaining, "vote")} to move`);
    before = remaining;
    // Another node may have the same name.
    target = id;
  }
}
