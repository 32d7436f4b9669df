import type { TaskRecord } from "../../core/record/record.ts";
import { type Loop, createPeriodic } from "../base/lifecycle.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import { isStranded, takeOver } from "../consensus/take-over.ts";
import type { Votes } from "../consensus/votes.ts";
import type { Members } from "../membership/members.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";
import type { AntiEntropy } from "../replication/anti-entropy.ts";

interface NamedTakeoverDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly members: Members;
  readonly votes: Votes;
  readonly antiEntropy: AntiEntropy;
}

const checkEveryMs = 2_000;

/**
 * Takes over the named records whose quorum was permanently removed. Unlike a task, none can run
 * twice, so this needs no operator. Like the takeover of the key space, this is done
 * by one node, while all others are reachable, and after a sync with each of them.
 */
export function createNamedTakeover(deps: NamedTakeoverDeps): Loop {
  const { clock, log } = deps.ports;
  return createPeriodic(clock, checkEveryMs, () =>
    takeOverOrphans(deps).catch((error: unknown) =>
      log.warn("could not take over named records", { reason: errorMessage(error) }),
    ),
  );
}

async function takeOverOrphans(deps: NamedTakeoverDeps): Promise<void> {
  if (orphans(deps).length === 0) return;
  for (const peer of deps.members.others()) if (!(await deps.antiEntropy.syncWith(peer))) return;
  const records = orphans(deps);
  await Promise.all(records.map((record) => takeOver(deps, record)));
  deps.ports.log.info("took over named records whose voters were removed", {
    count: records.length,
  });
}

function orphans({ session, members, named, replica }: NamedTakeoverDeps): readonly TaskRecord[] {
  if (session.phase !== "ready" || session.isSyncing || !members.isFirstOfAll()) return [];
  if (members.isAnyStopped() || !members.all().some(({ status }) => status === "retired"))
    return [];
  return named
    .records()
    .flatMap(({ id }) => replica.live(id)?.working ?? [])
    .filter((record) => isStranded(members, record));
}
