import type { NodeId } from "../../core/ids.ts";
import type { Vitals } from "../../core/membership/member.ts";
import { nextTickAt, startMembership, stepMembership } from "../../core/membership/membership.ts";
import type { MemberUpdate } from "../../core/membership/messages.ts";
import type {
  DisownedReason,
  MemberFacts,
  Membership,
  MembershipEffect,
  MembershipInput,
} from "../../core/membership/state.ts";
import { graceMs, lagOf } from "../../core/peer/lag.ts";
import type { EnginePorts } from "../base/ports.ts";
import { createAddressBook } from "./address-book.ts";

/** Drives the membership state machine: sends its messages, runs its timers, stores its members. */
export interface MembershipLoop {
  state(): Membership | undefined;
  version(): number;
  onChange(listener: () => void): () => void;
  start(start: MembershipLoopStart): void;
  step(input: MembershipInput): void;
  /** Permanently removes a member, and resolves when that is on disk. @throws STORE_UNAVAILABLE */
  retire(id: NodeId): Promise<void>;
  stop(): void;
}

/** The initial state, available once the store has been read. */
export interface MembershipLoopStart {
  readonly boot: number;
  readonly nonce: string;
  readonly seed: number;
  readonly facts: MemberFacts;
  /** The contents of the address book. */
  readonly rumours: readonly MemberUpdate[];
}

/** Gossips changes to this node's workers, task types and flags. */
export type Announce = () => void;

export interface MembershipLoopDeps {
  readonly ports: Pick<EnginePorts, "clock" | "network" | "store" | "log">;
  readonly self: NodeId;
  readonly softwareVersion: string;
  vitals(): Vitals;
  /** The cluster no longer accepts this node's identity. */
  disowned(reason: DisownedReason): void;
}

export function createMembershipLoop(deps: MembershipLoopDeps): MembershipLoop {
  const { clock, store, log } = deps.ports;
  const book = createAddressBook(store);
  const listeners = new Set<() => void>();
  let state: Membership | undefined;
  let version = 0;
  let cancelTick: (() => void) | undefined;

  function step(input: MembershipInput): void {
    if (state === undefined) return;
    const [next, effects] = stepMembership(state, input, clock.monotonic());
    state = next;
    const changed = effects.flatMap((effect) => (effect.kind === "changed" ? [effect.id] : []));
    for (const effect of effects) perform(deps, next, effect);
    if (changed.length > 0) {
      version += 1;
      storeMembers(changed).catch((error: unknown) =>
        log.debug("could not store the address book", { error }),
      );
      for (const listener of Array.from(listeners)) listener();
    }
    scheduleTick();
  }

  async function storeMembers(ids: readonly NodeId[]): Promise<void> {
    // An effect or listener that has just run may have stopped the loop.
    if (state !== undefined) await book.keep(state, ids);
  }

  function scheduleTick(): void {
    cancelTick?.();
    // With no member to probe, no timer is needed: a new member's hello triggers the next step.
    const at = state === undefined || state.known.size === 1 ? undefined : nextTickAt(state);
    cancelTick =
      at === undefined
        ? undefined
        : clock.after(Math.max(0, at - clock.monotonic()), () =>
            step({ kind: "tick", graceMs: graceMs(lagOf(clock)) }),
          );
  }

  return {
    state: () => state,
    version: () => version,
    onChange(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    start({ boot, nonce, seed, facts, rumours }) {
      const own = { id: deps.self, boot, incarnation: 0, version: deps.softwareVersion };
      state = startMembership({ member: { ...facts, ...own }, nonce, seed }, clock.monotonic());
      step({ kind: "restore", rumours });
    },
    step,
    retire(id) {
      step({ kind: "retire", id });
      return storeMembers([id]);
    },
    stop() {
      cancelTick?.();
      state = undefined;
    },
  };
}

function perform(deps: MembershipLoopDeps, state: Membership, effect: MembershipEffect): void {
  const { network } = deps.ports;
  switch (effect.kind) {
    case "send": {
      const { to, message } = effect;
      network.send(to, { kind: "member", message, vitals: deps.vitals() });
      return;
    }
    case "seek": {
      const { id, addresses } = effect;
      return network.keepConnected(id, addresses, state.known.get(id)?.member.hostName);
    }
    case "abandon":
      return network.abandon(effect.id);
    case "disowned":
      return deps.disowned(effect.reason);
    case "changed":
      return;
  }
}
