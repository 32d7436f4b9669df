/**
 * Goal: the end of an attempt takes one round trip, but only if that is as safe as two.
 * Method: the proposer and the acceptor, stepped by hand.
 */
import { expect, it } from "vitest";

import type { RegisterState } from "../../../../src/core/register/acceptor-state.ts";
import { answer, type AcceptorContext } from "../../../../src/core/register/acceptor.ts";
import type { Command } from "../../../../src/core/register/commands.ts";
import type { ProposalInput } from "../../../../src/core/register/proposal.ts";
import { ballotZero, fastBallot } from "../../../../src/core/register/value.ts";
import { by, drive, firstClaim, input, resultOf, voters } from "../../../support/proposal.ts";
import { ada, ballot, ben, content, fresh, id } from "../../../support/values.ts";

const fast = fastBallot(ada);
const next = ballot(1, ada, 3);
const prepared = { ballot: next, value: firstClaim };
const finish: Command = { kind: "finish", n: 1, outcome: { kind: "success", at: 1 } };

const context: AcceptorContext = {
  now: 0,
  goneHas: () => false,
  leaseMayBeActive: () => false,
  contentOf: () => undefined,
};
const created: RegisterState = {
  id,
  epoch: 0,
  voters,
  fast: ada,
  origin: ada,
  boot: 3,
  seq: 1,
  init: fresh,
  promised: fast,
  acceptedBallot: ballotZero,
  accepted: fresh,
};

it("a voter stores the promise with its vote, and does not repeat it for a duplicate", () => {
  const vote = { ballot: fast, value: firstClaim, content, next };
  const request = { kind: "accept", id, epoch: 0, ...vote } as const;
  const { reply, state } = answer(created, request, context);
  expect(reply).toEqual({ kind: "accepted", ballot: fast, next });
  expect(state).toMatchObject({ promised: next, acceptedBallot: fast });
  expect(answer(state, request, context)).toEqual({ reply: { kind: "accepted", ballot: fast } });
});

it("a ballot is prepared only if every vote of the quorum carries the promise", () => {
  const claiming = input({ fast: ada, fastAllowed: true, roundSeen: 0 });
  const older = { kind: "accepted", ballot: fast } as const;
  const own = by(ada, { ...older, next });
  const promised = resultOf(drive(claiming, own, by(ben, { ...older, next })));
  expect(promised).toMatchObject({ kind: "decided", prepared, roundSeen: 1 });
  expect(resultOf(drive(claiming, own, by(ben, older)))).not.toHaveProperty("prepared");
});

it("the end is proposed at the prepared ballot", () => {
  const [first] = drive(input({ command: finish, prepared, roundSeen: 1 }));
  const request = { kind: "accept", ballot: next, value: { phase: "CLOSED" } };
  expect(first?.[0]).toMatchObject({ request });
});

it.each<[string, Partial<ProposalInput>]>([
  ["a lease check", { command: { kind: "retry", n: 1, outcome: { kind: "lost", at: 1 } } }],
  ["a time check", { notBefore: 1 }],
  ["a higher round", { roundSeen: 2 }],
  ["another attempt", { command: { ...finish, n: 2 } }],
  ["another command", { command: { kind: "cancel" } }],
])("%s needs both phases", (_name, fields) => {
  const [first] = drive(input({ command: finish, prepared, roundSeen: 1, ...fields }));
  expect(first?.[0]).toMatchObject({ request: { kind: "prepare" } });
});
