import type { Bugs } from "./bug.ts";

/** Flaws in how voters agree on one value. */
export const registerBugs: Bugs = {
  "amend-any-revision": {
    story: "rival-amendments",
    what: "an amendment replaces a spec that its proposer has not seen (F70)",
    changes: [
      {
        file: "src/core/register/commands.ts",
        text: "value.n !== n || value.rev !== rev) return undefined;",
        fault: "value.n !== n) return undefined;",
      },
    ],
  },
  "fast-by-view": {
    what: "any node that believes it ranks first may use the fast ballot (F1)",
    changes: [
      {
        file: "src/core/register/proposer.ts",
        text: "epoch !== 0 || fast !== self) return undefined;",
        fault: "epoch !== 0) return undefined;",
      },
      {
        file: "src/core/register/acceptor.ts",
        text: "return fast !== undefined && compareBallots(ballot, fastBallot(fast)) === 0;",
        fault: "return true;",
      },
    ],
  },
  "damage-as-empty": {
    story: "damaged-vote",
    what: "a damaged vote is treated as no vote (F3)",
    changes: [
      {
        file: "src/engine/consensus/votes.ts",
        text: '=== "RECORD_DAMAGED") return "damaged";',
        fault: '=== "RECORD_DAMAGED") return undefined;',
      },
    ],
  },
  "vote-unsynced": {
    what: "a voter responds before its vote is on disk (F5)",
    changes: [
      {
        file: "src/engine/consensus/votes.ts",
        text: "await Promise.all([writing.get(id), deps.replica.live(id)?.committed]);",
        fault: "",
      },
    ],
  },
  "move-undecided": {
    story: "replaced-voter",
    what: "voters are replaced without a decision by the old voters (F6)",
    changes: [
      {
        file: "src/engine/recovery/failover.ts",
        text: "  await deps.decisions.decide(task, { command, epoch });",
        fault: `  const { working } = task;
  const { value, spec } = working.decided;
  const chain = [...working.chain, { voters: command.to, init: value }];
  const moved = { ...working, chain, decided: { epoch: chain.length - 1, value, spec } };
  await deps.votes.withMissingVote(moved, (more) => deps.replica.commit(task, moved, { more }));`,
      },
    ],
  },
  "repeat-refused": {
    story: "repeated-vote",
    what: "a repeated accept request is refused, so a success looks like a failure (F17)",
    changes: [
      {
        file: "src/core/register/acceptor.ts",
        text: "return sameData(value, state.accepted)",
        fault: "return false",
      },
      // A second defence hides it: after a refusal another ballot finds out what stands. With these
      // two the proposer believes that refusal, which a sound voter never gives it.
      {
        file: "src/core/register/proposer.ts",
        text: "if (phase.answers.has(from)) return [state, []];",
        fault: `if (phase.answers.has(from)) return [state, []];
  if (nack.why === "conflict") return end(state, { kind: "beaten", roundSeen: state.roundSeen });`,
      },
      {
        file: "src/engine/consensus/decisions.ts",
        text: 'case "empty":',
        fault: `case "beaten":
        return { kind: "decided", applied: false, record: task.working };
      case "empty":`,
      },
    ],
  },
  "value-ignored": {
    what: "a proposer ignores the value of the highest accepted ballot (F18)",
    changes: [
      {
        file: "src/core/register/proposer.ts",
        text: "(compareBallots(reply.acceptedBallot, best.acceptedBallot) > 0 ? reply : best)",
        fault: "best",
      },
    ],
  },
  "content-left": {
    story: "dying-editor",
    what: "a voter does not store the spec of an edit (F26)",
    changes: [
      {
        file: "src/core/register/acceptor.ts",
        text: "const spec = state.edited ?? context.contentOf(accepted.specHash);",
        fault: "const spec = context.contentOf(accepted.specHash);",
      },
    ],
  },
  "edit-unremembered": {
    story: "unheard-edit",
    what: "an edit is reported as refused although an earlier ballot applied it (F27)",
    changes: [
      {
        file: "src/core/register/in-force.ts",
        text: "return value.ops.includes(command.op);",
        fault: "return false;",
      },
    ],
  },
  "pause-toggled": {
    story: "unheard-pause",
    what: "pause and resume toggle the state instead of setting it (F28)",
    changes: [
      {
        file: "src/core/register/commands.ts",
        text: "paused: command.paused,",
        fault: "paused: value.specHash === command.specHash ? !value.paused : value.paused,",
      },
      {
        file: "src/core/register/commands.ts",
        text: "value.rev === command.rev ? applyAtRevision",
        fault: 'command.kind === "edit" || value.rev === command.rev ? applyAtRevision',
      },
    ],
  },
  "claim-unread": {
    story: "edit-at-claim",
    what: "a claim ignores the revision, so an outdated revision runs (F29)",
    changes: [
      {
        file: "src/core/register/commands.ts",
        text: "!value.paused && value.rev === rev &&",
        fault: "!value.paused &&",
      },
    ],
  },
  "gate-at-vote": {
    story: "early-expiry",
    what: "voters check time conditions at accept instead of at prepare (F34)",
    changes: [
      {
        file: "src/core/register/proposer.ts",
        text: "...(notBefore === undefined ? {} : { notBefore }),",
        fault: "",
      },
      {
        file: "src/core/register/proposer.ts",
        text: "ballot, value, content } as const;",
        fault: "ballot, value, content, notBefore: input.notBefore } as const;",
      },
      {
        file: "src/core/register/acceptor.ts",
        text: ": answerAccept(state, request);",
        fault: `: context.now < (request.notBefore ?? 0) - clockToleranceMs
      ? refuse(request, "early")
      : answerAccept(state, request);`,
      },
    ],
  },
  "epoch-from-start": {
    story: "moved-claim",
    what: "new voters start from the task's initial value, not the carried one (F36)",
    changes: [
      {
        file: "src/core/record/create-request.ts",
        text: "init: last.init,",
        fault: "init: record.chain[0]?.init ?? last.init,",
      },
    ],
  },
  "promise-unkept": {
    story: "cancel-at-end",
    what: "a voter does not store the promise that its vote carries (F60)",
    changes: [
      {
        file: "src/core/register/acceptor.ts",
        text: "const promised = next ?? ballot;",
        fault: "const promised = ballot;",
      },
      // Other proposers start above the owner's round, which hides the flaw after a fast claim.
      {
        file: "src/engine/consensus/decisions.ts",
        text: 'Number(decided.value.phase === "CLAIMED");',
        fault: "0;",
      },
    ],
  },
  "fast-by-chance": {
    story: "repeated-claim",
    what: "the value of the fast ballot depends on more than the spec (F39)",
    changes: [
      {
        file: "src/core/register/proposer.ts",
        text: "return init === undefined ? undefined : apply(init, command);",
        fault: `const value = init === undefined ? undefined : apply(init, command);
  return value && { ...value, ops: [String(input.boot)] };`,
      },
    ],
  },
};
