import type { Bugs } from "./bug.ts";

/** Flaws between a submission and what is told of its end. */
export const taskBugs: Bugs = {
  "keys-voted-apart": {
    what: "a keyed task gets its own voters instead of those of the key space (F2)",
    changes: [
      {
        file: "src/engine/submission/submit-keyed.ts",
        text: "const keyVoters = deps.keySpace.voters();\n  if (keyVoters === undefined) throw keyUndecided(keyed",
        fault: `const keyVoters = { epoch: 0, voters: deps.members.votersFor(id, {}, new Set()) };
  if (keyVoters === undefined) throw keyUndecided(keyed`,
      },
      {
        file: "src/engine/consensus/key-space.ts",
        text: "return now.voters.includes(options.nodeId) && sameData(now.voters, voters);",
        fault: "return voters.includes(options.nodeId);",
      },
    ],
  },
  "key-unvoted": {
    what: "a keyed task is created without a vote (F37)",
    changes: [
      {
        file: "src/engine/submission/submit-keyed.ts",
        text: 'const claim = await deps.claimKey(keyVoters, draft);\n  if (claim.kind === "settled") {',
        fault: `await deps.votes.withMissingVote(draft, (more) =>
    deps.replica.commit(deps.replica.begin(draft), draft, { more }),
  );
  const claim = { kind: "settled", record: draft };
  if (claim.kind === "settled") {`,
      },
    ],
  },
  "key-orphaned": {
    story: "orphaned-key",
    what: "a voter never creates the keyed task that it accepted from a removed node (F89)",
    changes: [
      {
        file: "src/engine/submission/orphaned-keys.ts",
        text: "members.isRetired(draft.origin)",
        fault: "false",
      },
    ],
  },
  "keys-not-taught": {
    story: "new-key-voters",
    what: "the key space moves before its new voters know which keys were used (F37)",
    changes: [
      {
        file: "src/engine/submission/move-key-space.ts",
        text: "await countPassing(to, to, async (voter) => voter === self || syncWith(voter));",
        fault: "to.length;",
      },
    ],
  },
  "gone-forgotten": {
    story: "late-votes",
    what: "an abandoned task gets no tombstone (F4)",
    changes: [
      {
        file: "src/engine/replica/gone-numbers.ts",
        text: "const value = addGone(rows.get(key) ?? {}, task.boot, task.seq);",
        fault: "const value = rows.get(key) ?? {};",
      },
    ],
  },
  "gone-up-to": {
    story: "late-votes",
    what: "tombstones keep only the highest sequence number (F35)",
    changes: [
      {
        file: "src/core/register/gone.ts",
        text: "return candidate !== undefined && candidate[0] <= seq;",
        fault: "return candidate !== undefined;",
      },
    ],
  },
  "journal-unread": {
    story: "power-cut",
    what: "recovery ignores the journal and assumes that an attempt never started (F7)",
    changes: [
      {
        file: "src/engine/recovery/recover-attempt.ts",
        text: "const entry = journal.get(`${task.id}/${attempt}`) ?? fallback;",
        fault: "const entry = fallback; void journal;",
      },
    ],
  },
  "journal-unwritten": {
    what: "an attempt starts without a journal entry (F7)",
    changes: [
      {
        file: "src/engine/execution/attempt-plan.ts",
        text: 'const operations = [{ kind: "put", table: "journal", key, value: journal }] as const;',
        fault: "const operations = [] as const; void key;",
      },
    ],
  },
  "silence-as-consent": {
    story: "cut-at-submit",
    what: "a task is committed although no quorum of its voters responded (F8)",
    changes: [
      {
        file: "src/engine/consensus/replicate-create.ts",
        text: 'return { kind: "abandoned", silent: others.filter((voter) => !holders.includes(voter)) };',
        fault: 'return { kind: "counts" };',
      },
    ],
  },
  "two-voters": {
    what: "a task has two voters, so the loss of either one blocks it (F9)",
    changes: [
      {
        file: "src/engine/membership/voter-choice.ts",
        text: "return second === undefined || third === undefined ? [self] : [self, second, third];",
        fault: "void third;\n  return second === undefined ? [self] : [self, second];",
      },
    ],
  },
  "clock-believed": {
    story: "fast-clock",
    what: "one fast clock is enough to start or expire a task early (F11)",
    changes: [
      {
        file: "src/core/register/acceptor.ts",
        text: "context.now < notBefore - clockToleranceMs",
        fault: "clockToleranceMs < 0",
      },
    ],
  },
  "end-overwritten": {
    story: "late-end",
    what: "a late outcome overwrites the decided one (F13)",
    changes: [
      {
        file: "src/core/register/commands.ts",
        text: '    case "CLOSED":\n    case "MOVED":\n      return undefined;',
        fault: `    case "CLOSED":
      return command.kind === "finish" ? close(value, "done", command.outcome) : undefined;
    case "MOVED":
      return undefined;`,
      },
    ],
  },
  "claimed-by-view": {
    what: "a node starts a task although it did not win the claim (F14)",
    changes: [
      {
        file: "src/engine/dispatch/claimer.ts",
        text: "if (isWon(result)) deps.runs.launch(",
        fault: "if (isWon(result) || true) deps.runs.launch(",
      },
    ],
  },
  "removal-outlived": {
    story: "unheard-removal",
    what: "a node that missed a removal brings the task back (F16)",
    changes: [
      {
        file: "src/core/record/join.ts",
        text: "const removed = a.removed || b.removed;",
        fault: "const removed = a.removed && b.removed;",
      },
    ],
  },
  "told-early": {
    story: "slow-end",
    what: "an outcome is reported before it is on disk (F19)",
    changes: [
      {
        file: "src/engine/replica/replica.ts",
        text: "  task.committed = written.then(",
        fault: "  publish(state, task, record);\n  task.committed = written.then(",
      },
    ],
  },
  "commit-untold": {
    what: "a submission is acknowledged before its voters have the commit (F24)",
    changes: [
      {
        file: "src/engine/consensus/replicate-create.ts",
        text: "if (isVote) return",
        fault: "return",
      },
    ],
  },
  "try-told": {
    story: "late-votes-elsewhere",
    what: "other nodes learn of an uncommitted task and run it beside its replacement (F25)",
    changes: [
      {
        file: "src/engine/submission/create.ts",
        text: "const both = Promise.all([replication, localWrite]);",
        fault: `const both = Promise.all([replication, localWrite]);
  void localWrite.then(() => members.others().forEach((node) =>
    void members.rpc.call(node, { kind: "store", records: [record] }, 1_000)));`,
      },
    ],
  },
  "edit-undecided": {
    what: "an edit bypasses the register: it is acknowledged, but the old spec runs",
    changes: [
      {
        file: "src/engine/tasks/edit.ts",
        text: "const decided = decide(deps, task, { command, content }, change.action);",
        fault: `const { value } = draft;
    const [seq, rev, specHash] = [value.seq + 1, value.rev + 1, content.hash];
    const edited = { epoch: 0, value: { ...value, seq, rev, specHash }, spec: content.spec };
    const record = { ...task.working, decided: edited };
    // A single voter would crash on the forged record before the judge sees anything.
    const decided = votersOf(record).length === 1
      ? decide(deps, task, { command, content }, change.action)
      : deps.replica.commit(task, record).then(() => ({ applied: true, record }));`,
      },
    ],
  },
  "cancel-unheard": {
    story: "cancelled-starts",
    what: "a task starts after a cancel reported that it never would (F30)",
    changes: [
      {
        file: "src/engine/execution/runs.ts",
        text: 'return state.over(run.id, attempt, { cause: "stopped", at, reason: neverStarted });',
        fault: 'state.over(run.id, attempt, { cause: "stopped", at, reason: neverStarted });',
      },
    ],
  },
  "worker-kept": {
    story: "cancelled-starts",
    what: "a worker stays busy forever after its command fails to start",
    changes: [
      {
        file: "src/engine/execution/runs.ts",
        text: "if (run?.worker !== undefined) deps.workers.release(run.worker, id);",
        fault:
          "if (run?.worker !== undefined && run.launched) deps.workers.release(run.worker, id);",
      },
    ],
  },
  "left-unsought": {
    story: "new-address",
    what: "a restarted node does not dial members that were down when it stopped (F22)",
    changes: [
      {
        file: "src/core/membership/restore.ts",
        text: 'others.filter(({ status }) => status !== "retired");',
        fault: 'others.filter(({ status }) => status === "alive");',
      },
    ],
  },
  "isolated-unsought": {
    story: "moved-alone",
    what: "a node that has lost its last peer does not dial members that shut down cleanly (F22)",
    changes: [
      {
        file: "src/core/membership/membership.ts",
        text: "resumeSearch(loseStream(state, input.peer, input.isRefused, now), now);",
        fault: "[loseStream(state, input.peer, input.isRefused, now), []];",
      },
    ],
  },
  "half-known": {
    story: "newcomer",
    what: "a node that is still syncing reports that a task does not exist (F23)",
    changes: [
      {
        file: "src/engine/replication/lookup.ts",
        text: "members.isAlone() && !session.isSyncing;",
        fault: "members.isAlone();",
      },
    ],
  },
  "newer-dropped": {
    story: "newer-record",
    what: "fields that a newer version added to a record are dropped (F21)",
    changes: [
      {
        file: "src/core/record/extension-fields.ts",
        text: "if (Object.keys(record).every((name) => firstFields.has(name))) return none;",
        fault: "if (firstFields.size > 0) return none;",
      },
    ],
  },
  "rollback-unnoticed": {
    story: "restored-disk",
    what: "a node keeps running on an older copy of its disk",
    changes: [
      {
        file: "src/core/membership/take-message.ts",
        text: "last?.boot === member.boot && last.nonce !== nonce",
        fault: "last?.boot === -1 && last.nonce !== nonce",
      },
      {
        file: "src/core/membership/merge-update.ts",
        text: 'if (lead > 0) return disown(state, "cloned");',
        fault: "",
      },
    ],
  },
  "feature-ignored": {
    story: "older-node-returns",
    what: "a node claims a task that requires a feature that it lacks (I14)",
    changes: [
      {
        file: "src/core/task/start-blocker.ts",
        text: 'if (!supports(spec, facts.features)) return { kind: "unsupported" };',
        fault: "",
      },
    ],
  },
  "old-release-admitted": {
    what: "a node works with a peer whose release is too old (I57)",
    changes: [
      {
        file: "src/engine/membership/release-gate.ts",
        text: "hello && isTooOld(hello.member.features)",
        fault: "false",
      },
    ],
  },
  "shutdown-stops-all": {
    what: "a node that stops with its tasks also cancels those of other nodes",
    changes: [
      {
        file: "src/engine/tasks/end-runs.ts",
        text: "isClaimedBy(working.decided.value, options.nodeId)",
        fault: 'working.decided.value.phase === "CLAIMED"',
      },
    ],
  },
};
