import { limits } from "../../core/limits.ts";
import { buildFields } from "../../core/membership/build.ts";
import { accountsFact } from "../../core/membership/isolation.ts";
import type { Vitals } from "../../core/membership/member.ts";
import { sleepsFact } from "../../core/membership/sleep.ts";
import type { MemberFacts } from "../../core/membership/state.ts";
import { ownerChannelsIn } from "../../core/notify/addresses.ts";
import { channelKinds, defaultChannelsIn } from "../../core/notify/channel.ts";
import type { DigestTrie } from "../../core/reconcile/trie.ts";
import { toOccupancy } from "../../core/resources/room.ts";
import { refusesFiles } from "../../core/spec/submitted-file.ts";
import { isTypeName } from "../../core/spec/type-name.ts";
import { clashingFile, type TypeEntry } from "../../core/task-type/type-entry.ts";
import type { Tokens } from "../access/tokens.ts";
import { firstThatFit } from "../base/frame-size.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import { typeFault } from "../execution/attempt-plan.ts";
import type { Workers } from "../execution/workers.ts";
import type { Following } from "../membership/following.ts";
import { keyringFacts } from "../rotation/keyring-sync.ts";

interface LocalMemberDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly trie: DigestTrie;
  readonly tokens: Tokens;
  readonly workers: Workers;
  readonly following: Following;
}

/**
 * This node's description of itself. Facts are gossiped when they change; vitals go with probes.
 */
export interface LocalMember {
  facts(): MemberFacts;
  vitals(): Vitals;
}

/** `lastEvent` returns the number of the last event that this node emitted. */
export function createLocalMember(deps: LocalMemberDeps, lastEvent: () => number): LocalMember {
  const { options, ports, session, workers } = deps;
  const channels = channelKinds(options.channels ?? {});
  const defaultChannels = defaultChannelsIn(options.channels ?? {});
  const ownerChannels = ownerChannelsIn(options.channels ?? {});
  const fixedFacts = {
    ...(refusesFiles(options) && { refusesFiles: true }),
    ...(Object.keys(channels).length > 0 && { channels }),
    ...(defaultChannels.length > 0 && { defaultChannels }),
    ...(Object.keys(ownerChannels).length > 0 && { ownerChannels }),
  };
  return {
    facts() {
      const { isCordoned, isSyncing, served, storeProblem } = session;
      const { enforcement } = ports.runner.status();
      const all = ports.types.all();
      const types = all
        .filter((entry) => typeFault(entry) === undefined)
        .slice(0, limits.memberTypesMax);
      const invalid = all
        .filter((entry) => typeFault(entry) !== undefined && isTypeName(entry.name))
        .slice(0, limits.memberTypesMax - types.length);
      return {
        name: options.name,
        addresses: ports.network.addresses(),
        ...(options.hostName && { hostName: options.hostName }),
        ...slotFacts(workers),
        types: Object.fromEntries(types.map(({ name, digest }) => [name, digest])),
        invalidTypes: Object.fromEntries(invalid.map(({ name, digest }) => [name, digest])),
        ...clashFacts(invalid),
        cordoned: isCordoned,
        draining: session.isDraining,
        ...leavingFacts(session),
        ...sleepsFact(options),
        ...session.powerFacts,
        ...(session.temporary && { temporary: session.temporary }),
        ...(session.allocations && { allocations: session.allocations }),
        // Tasks cannot start until the REST API is listening.
        syncing: isSyncing || served === undefined,
        results: options.resultsDirectory,
        storeless: storeProblem !== undefined,
        keeperProblem: workers.keeperProblem() ?? "",
        ...spaceFacts(session),
        ...(session.fences && { fences: session.fences }),
        ...fileFacts(session),
        ...session.accountFacts,
        ...(session.autoSlots && { autoSlots: session.autoSlots }),
        ...(options.unapplied && { unapplied: options.unapplied() }),
        features: options.features,
        ...buildFields(options.build, options.installation?.()),
        ...(options.confinesTasks && { confinesTasks: true }),
        ...accountsFact(options),
        ...capacityFacts(deps),
        ...(enforcement && { enforcement }),
        ...(workers.offers().length > 0 && { drivers: workers.offers() }),
        ...fixedFacts,
        ...keyringFacts(ports.hash, ports.keyring.read()),
      };
    },
    vitals: () => vitalsOf(deps, lastEvent()),
  };
}

function fileFacts({ absentDirectories, dataFacts }: Session) {
  return { ...(absentDirectories && { absentDirectories }), ...(dataFacts && { data: dataFacts }) };
}

function vitalsOf(deps: LocalMemberDeps, lastEvent: number): Vitals {
  const { options, ports, session, workers, trie } = deps;
  const { load, disk } = ports.host();
  const tokens = deps.tokens.digest();
  const occupancy = toOccupancy(workers.ledger.room());
  const jobs = workers.jobs();
  const freeGpuSlots = [...workers.groups()].find(({ isForGpus }) => isForGpus)?.free.size ?? 0;
  const isTaken = occupancy.held !== undefined || Object.keys(occupancy.used).length > 0;
  return {
    free: workers.free(),
    ...(freeGpuSlots > 0 && { freeGpuSlots }),
    ...(Object.keys(jobs).length > 0 && { jobs }),
    ...(isTaken && { occupancy }),
    clock: ports.clock.now(),
    load,
    disk,
    root: trie.root(),
    ...(tokens === undefined ? {} : { tokens }),
    ...accountsFact(options),
    ...(session.isolationEpoch > 0 && { isolation: session.isolationEpoch }),
    ...(deps.following.isOn() && { follows: true }),
    told: { boot: session.boot, number: lastEvent },
  };
}

function clashFacts(entries: readonly TypeEntry[]): Partial<MemberFacts> {
  const clashes = entries.flatMap(({ name, ownFile, document }) => {
    const path = clashingFile(ownFile, document)?.slice(-limits.memberTextMax).toWellFormed();
    return path === undefined ? [] : [[name, path] as const];
  });
  if (clashes.length === 0) return {};
  return { clashingFiles: Object.fromEntries(clashes.slice(0, limits.memberUnappliedMax)) };
}

function spaceFacts({ isShortOfSpace, diskWarning }: Session): Partial<MemberFacts> {
  return {
    ...(isShortOfSpace !== undefined && { isShortOfSpace }),
    ...(diskWarning !== undefined && { diskWarning }),
  };
}

function leavingFacts({ isLeaving, hoursSentTo }: Session): Partial<MemberFacts> {
  return { leaving: isLeaving, ...(hoursSentTo && { hoursSentTo }) };
}

function slotFacts(workers: Workers): Pick<MemberFacts, "groups" | "gpuSlots"> {
  const summary = workers.summary();
  const all = summary.map(({ tags, total, isExternal }) => ({
    tags: [...tags],
    slots: total,
    ...(isExternal && { isExternal }),
  }));
  const fitting = firstThatFit(all, limits.memberGroupsBytesMax);
  const gpuSlots = fitting.find((_group, index) => summary[index]?.isForGpus);
  return { groups: fitting.filter((group) => group !== gpuSlots), ...(gpuSlots && { gpuSlots }) };
}

function capacityFacts({ options, workers }: LocalMemberDeps): Partial<MemberFacts> {
  const { capacity, gpus } = workers.ledger.room();
  const { gpusPerOwner, timeoutMsMax } = options;
  return {
    ...(options.capacity && { capacity }),
    ...(gpus && { gpus }),
    ...(gpusPerOwner !== undefined && { gpusPerOwner }),
    ...(timeoutMsMax !== undefined && { timeoutMsMax }),
  };
}
