import type { Bugs } from "./bug.ts";

/** Flaws between a submission and what is told of its end. */
export const taskBugs: Bugs = {
  "keys-voted-apart": {
    what: "each task has voters of its own also where a key makes it (F2)",
    changes: [
      {
        file: "src/engine/submission/submit-keyed.ts",
        text: "const now = keyVoters(context);\n  if (now === undefined) throw",
        fault: `const now = { epoch: 0, voters: context.members.votersFor(id, new Set()) };
  if (now === undefined) throw`,
      },
      {
        file: "src/engine/consensus/key-space.ts",
        text: "return now.voters.includes(context.options.nodeId) && sameData(now.voters, voters);",
        fault: "return voters.includes(context.options.nodeId);",
      },
    ],
  },
  "key-unvoted": {
    what: "a key's task is made without asking anybody (F37)",
    changes: [
      {
        file: "src/engine/submission/submit-keyed.ts",
        text: 'const claim = await claimKey(context, now, draft);\n  if (claim.kind === "settled") {',
        fault: `await context.votes.withOwed(draft, (more) =>
    context.replica.commit(context.replica.begin(draft), draft, { more }),
  );
  const claim = { kind: "settled", record: draft };
  if (claim.kind === "settled") {`,
      },
    ],
  },
  "keys-not-taught": {
    story: "new-key-voters",
    what: "new voters of the key space do not know which keys were used (F37)",
    changes: [
      {
        file: "src/engine/submission/move-key-space.ts",
        text: "await gather(to, to, async (voter) => voter === self || syncWith(voter));",
        fault: "to.length;",
      },
    ],
  },
  "gone-forgotten": {
    story: "late-votes",
    what: "the number of a task that was given up is not kept (F4)",
    changes: [
      {
        file: "src/engine/retention/collect.ts",
        text: "const value = addGone(gone.get(origin) ?? {}, boot, seq);",
        fault: "const value = gone.get(origin) ?? {}; void [boot, seq];",
      },
    ],
  },
  "gone-up-to": {
    story: "late-votes",
    what: "of the numbers that are gone only the greatest is kept (F35)",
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
    what: "after a crash, what may have been started is taken for never started (F7)",
    changes: [
      {
        file: "src/engine/recovery/recover-attempt.ts",
        text: "const entry = journal.get(`${task.id}/${attempt}`) ?? mayBeMissing;",
        fault: "const entry = mayBeMissing; void journal;",
      },
    ],
  },
  "journal-unwritten": {
    what: "a start is not written down before it happens (F7)",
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
    what: "a task counts although its voters were cut off when they were chosen (F8)",
    changes: [
      {
        file: "src/engine/consensus/replicate-create.ts",
        text: 'return { kind: "abandoned", silent: others.filter((voter) => !holders.includes(voter)) };',
        fault: 'return { kind: "counts" };',
      },
    ],
  },
  "two-voters": {
    what: "a task has two voters, either of which can stop it (F9)",
    changes: [
      {
        file: "src/engine/membership/members.ts",
        text: "return second === undefined || third === undefined ? [self] : [self, second, third];",
        fault: "void third;\n  return second === undefined ? [self] : [self, second];",
      },
    ],
  },
  "clock-believed": {
    story: "fast-clock",
    what: "one fast clock is enough to start a task early, or to expire it (F11)",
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
    what: "an end that comes late takes the place of the one that was told (F13)",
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
    what: "whoever believes that a task is its own starts it (F14)",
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
    what: "a removed task is there again once somebody tells of it who has not heard (F16)",
    changes: [
      {
        file: "src/core/task/join.ts",
        text: "const removed = a.removed || b.removed;",
        fault: "const removed = a.removed && b.removed;",
      },
    ],
  },
  "told-early": {
    story: "slow-end",
    what: "an outcome is told before it is on disk (F19)",
    changes: [
      {
        file: "src/engine/replica/replica.ts",
        text: "  task.committed = written.then(",
        fault: "  publish(state, task, record);\n  task.committed = written.then(",
      },
    ],
  },
  "commit-untold": {
    what: "a task is accepted before its voters know that it counts (F24)",
    changes: [
      {
        file: "src/engine/consensus/replicate-create.ts",
        text: "if (isVote || others.length === 0) return",
        fault: "if (isVote || others.length >= 0) return",
      },
    ],
  },
  "try-told": {
    story: "late-votes-elsewhere",
    what: "others hear of a task before it counts, and run it beside its successor (F25)",
    changes: [
      {
        file: "src/engine/submission/create.ts",
        text: "const both = Promise.all([spreading, own]);",
        fault: `const both = Promise.all([spreading, own]);
  void own.then(() => members.others().forEach((node) =>
    void members.rpc.call(node, { kind: "store", records: [record] }, 1_000)));`,
      },
    ],
  },
  "edit-undecided": {
    what: "an edit is made without the register: it is told, and older content runs",
    changes: [
      {
        file: "src/engine/tasks/edit.ts",
        text: "const decided = decide(context, task, { command, content }, change.action);",
        fault: `const [seq, rev, specHash] = [value.seq + 1, value.rev + 1, content.hash];
    const edited = { epoch: 0, value: { ...value, seq, rev, specHash }, spec: content.spec };
    const record = { ...task.working, decided: edited };
    const decided = context.replica.commit(task, record).then(() => ({ applied: true, record }));`,
      },
    ],
  },
  "cancel-unheard": {
    story: "cancelled-starts",
    what: "it is answered that a task never starts, and it starts (F30)",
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
    what: "a worker whose command could not be started is never free again",
    changes: [
      {
        file: "src/engine/execution/runs.ts",
        text: "if (run?.worker !== undefined) context.workers.release(run.worker, id);",
        fault:
          "if (run?.worker !== undefined && run.launched) context.workers.release(run.worker, id);",
      },
    ],
  },
  "left-unsought": {
    story: "new-address",
    what: "a node does not look for those that were not there when it stopped (F22)",
    changes: [
      {
        file: "src/core/membership/restore.ts",
        text: 'others.filter(({ status }) => status !== "retired");',
        fault: 'others.filter(({ status }) => status === "alive");',
      },
    ],
  },
  "half-known": {
    story: "newcomer",
    what: "a node that has just joined says that there is no such task (F23)",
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
    what: "what a newer version has put into a record is dropped (F21)",
    changes: [
      {
        file: "src/core/task/extension-fields.ts",
        text: "if (Object.keys(record).every((name) => firstFields.has(name))) return none;",
        fault: "if (firstFields.size > 0) return none;",
      },
    ],
  },
  "rollback-unnoticed": {
    story: "restored-disk",
    what: "a node goes on with an older copy of its disk",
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
};
