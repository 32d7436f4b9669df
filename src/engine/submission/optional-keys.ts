// A task with a key waits for the voters of the key space. A caller who only guards against a lost
// answer would rather have it run, so this node then remembers the key by itself.

import type { TaskId } from "../../core/ids.ts";
import { createKeyedQueue } from "../base/keyed-queue.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import type { Creator } from "./create.ts";
import type { KeyedSubmission, KeyedSubmitter, KeyedTask } from "./submit-keyed.ts";

interface OptionalKeyDeps {
  readonly ports: EnginePorts;
  readonly creator: Creator;
  readonly replica: Replica;
  readonly members: Members;
  readonly keySpace: KeySpace;
  readonly keyedSubmitter: KeyedSubmitter;
}

/** Like `KeyedSubmitter.submit`, but without a quorum, it creates the task without its key. */
export type SubmitWithOptionalKey = (id: TaskId, keyed: KeyedSubmission) => Promise<KeyedTask>;

const rememberedMax = 1_000;

export function createOptionalKeys(deps: OptionalKeyDeps): SubmitWithOptionalKey {
  const { ports, replica, members, keySpace, keyedSubmitter, creator } = deps;
  const locks = createKeyedQueue<TaskId>();
  /** The tasks that were created without their key, by that key and their content. Oldest first. */
  const remembered = new Map<string, TaskId>();

  async function submit(id: TaskId, keyed: KeyedSubmission): Promise<KeyedTask> {
    const { key: _key, givenHash, ...spec } = keyed.spec;
    const request = `${id} ${givenHash}`;
    const earlier = remembered.get(request);
    const known = earlier && (await replica.fetch(earlier));
    if (known) return { record: known, created: false };
    const voters = keySpace.voters()?.voters;
    const canDecide = voters !== undefined && members.whyUndecided(voters) === undefined;
    if (canDecide || (await replica.fetch(id)) !== undefined)
      return keyedSubmitter.submit(id, keyed);
    const record = await creator.create(spec);
    ports.metrics.count("tasks_submitted_total");
    remembered.set(request, record.id);
    const [oldest = ""] = remembered.keys();
    if (remembered.size > rememberedMax) remembered.delete(oldest);
    return { record, created: true };
  }

  return (id, keyed) => locks.run(id, () => submit(id, keyed));
}
