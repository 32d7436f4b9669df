import { limits } from "../../core/limits.ts";
import type { Vitals } from "../../core/membership/member.ts";
import type { MemberFacts } from "../../core/membership/state.ts";
import { firstThatFit } from "../base/frame-size.ts";
import type { EngineContext } from "../context.ts";

/** What this node tells of itself: to all when it changes, and to whoever it talks to. */
export interface LocalMember {
  facts(): MemberFacts;
  vitals(): Vitals;
}

type Parts = Pick<EngineContext, "options" | "ports" | "session" | "workers" | "trie" | "tokens">;

/** `lastEvent` is the number of the last event that was told. */
export function createLocalMember(parts: Parts, lastEvent: () => number): LocalMember {
  const { options, ports, session, workers, trie } = parts;
  return {
    facts() {
      const { isCordoned, isSyncing, served, storeProblem } = session;
      const valid = ports.types.all().filter(({ type }) => type !== undefined);
      const types = valid.slice(0, limits.memberTypesMax);
      const groups = workers
        .summary()
        .map(({ tags, total }) => ({ tags: [...tags], slots: total }));
      return {
        name: options.name,
        addresses: ports.network.addresses(),
        groups: firstThatFit(groups, limits.memberGroupsBytesMax),
        types: Object.fromEntries(types.map(({ name, digest }) => [name, digest])),
        cordoned: isCordoned,
        // Until REST listens nothing can be started.
        syncing: isSyncing || served === undefined,
        results: options.resultsDirectory,
        storeless: storeProblem !== undefined,
      };
    },
    vitals() {
      const { load, disk } = ports.host();
      const tokens = parts.tokens.digest();
      return {
        free: workers.free(),
        clock: ports.clock.now(),
        load,
        disk,
        root: trie.root(),
        ...(tokens === undefined ? {} : { tokens }),
        told: { boot: session.boot, number: lastEvent() },
      };
    },
  };
}
