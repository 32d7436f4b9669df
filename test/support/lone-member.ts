import type { NodeId } from "../../src/core/ids.ts";
import type { Member, MemberStatus, Vitals } from "../../src/core/membership/member.ts";
import {
  nextTickAt,
  startMembership,
  stepMembership,
} from "../../src/core/membership/membership.ts";
import type { MemberMessage, MemberUpdate } from "../../src/core/membership/messages.ts";
import type {
  Membership,
  MembershipEffect,
  MembershipInput,
} from "../../src/core/membership/state.ts";
import { seenMembers, type SeenMember } from "../../src/core/membership/view.ts";

export const someVitals: Vitals = {
  free: 1,
  clock: 0,
  load: [],
  disk: { freeBytes: 1, totalBytes: 2 },
  root: "",
};

export function memberOf(id: string, fields: Partial<Member> = {}): Member {
  return {
    id: id as NodeId,
    boot: 1,
    incarnation: 0,
    name: id,
    addresses: [`/dns4/${id}/tcp/8774`],
    groups: [],
    types: {},
    cordoned: false,
    syncing: false,
    version: "1.0.0",
    ...fields,
  };
}

/** The message of that kind, though some kinds share their fields. */
type MessageOf<K, M = MemberMessage> = M extends { readonly kind: infer Kinds }
  ? K extends Kinds
    ? M & { readonly kind: K }
    : never
  : never;

type Send = Extract<MembershipEffect, { kind: "send" }>;

/** One machine whose peers are played by the test; its time goes on in `wait` alone. */
export interface LoneMember {
  state(): Membership;
  now(): number;
  /** All that was wanted since the last `clear`. */
  readonly effects: MembershipEffect[];
  clear(): void;
  give(input: MembershipInput): void;
  hear(from: string, message: MemberMessage): void;
  /** A stream to that member opens, and its hello comes. */
  meet(member: Member, rumours?: readonly MemberUpdate[]): void;
  /** Lets that much time pass; `onMessage` plays whoever is sent one. */
  wait(ms: number, onMessage?: (send: Send) => void): void;
  /** Time passes, and the machine is not there to notice. */
  stall(ms: number): void;
  see(id: string): SeenMember | undefined;
  status(id: string): MemberStatus | undefined;
  /** Messages of that kind, with their receivers. */
  sent<K extends MemberMessage["kind"]>(
    kind: K,
  ): readonly { readonly to: NodeId; readonly message: MessageOf<K> }[];
}

export function createLoneMember(member: Member = memberOf("ada")): LoneMember {
  const effects: MembershipEffect[] = [];
  let now = 1_000;
  let state = startMembership({ member, nonce: "first", seed: 7 }, now);
  let listener: ((send: Send) => void) | undefined;

  function give(input: MembershipInput): void {
    const [next, wanted] = stepMembership(state, input, now);
    state = next;
    effects.push(...wanted);
    for (const effect of wanted) if (effect.kind === "send") listener?.(effect);
  }

  function hear(from: string, message: MemberMessage): void {
    give({ kind: "message", from: from as NodeId, message, vitals: someVitals });
  }

  const see = (id: string) => seenMembers(state).find((seen) => seen.member.id === id);

  return {
    state: () => state,
    now: () => now,
    effects,
    clear: () => effects.splice(0),
    give,
    hear,
    meet(peer, rumours = []) {
      give({ kind: "connected", peer: peer.id });
      hear(peer.id, { kind: "hello", nonce: `of ${peer.id}`, member: peer, rumours });
    },
    wait(ms, onMessage) {
      const end = now + ms;
      listener = onMessage;
      for (let due = nextTickAt(state); due !== undefined && due <= end; due = nextTickAt(state)) {
        now = Math.max(now, due);
        give({ kind: "tick" });
      }
      listener = undefined;
      now = end;
    },
    stall(ms) {
      now += ms;
    },
    see,
    status: (id) => see(id)?.status,
    sent(kind) {
      return effects.flatMap((effect) =>
        effect.kind === "send" && effect.message.kind === kind
          ? [{ to: effect.to, message: effect.message as never }]
          : [],
      );
    },
  };
}
