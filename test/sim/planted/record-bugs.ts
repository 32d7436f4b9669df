import type { Bugs } from "./bug.ts";

/** Flaws that keep nodes from coming to the same records. */
export const recordBugs: Bugs = {
  "lone-clock-deletes": {
    what: "a member that has heard no peer deletes by its own clock (F94)",
    story: "alone-in-future",
    changes: [
      {
        file: "src/engine/membership/cluster-time.ts",
        text: "isUnconfirmed ? -Infinity : ",
        fault: "",
      },
    ],
  },
  "result-expires": {
    what: "a submitted task gets no period, so it is deleted after a week (F110)",
    story: "a-year-later",
    changes: [
      {
        file: "src/engine/submission/checked-spec.ts",
        text: "context.stays ? staying(spec) : spec",
        fault: "spec",
      },
    ],
  },
  "joined-by-clock": {
    story: "edit-from-future",
    what: "a merge keeps the record with the later wall-clock time (F15)",
    changes: [
      // Records hold no such time: the flaw brings it along.
      {
        file: "src/engine/consensus/decisions.ts",
        text: "{ deps: { replica } }: State,",
        fault: "{ deps: { replica, clock } }: State,",
      },
      {
        file: "src/engine/consensus/decisions.ts",
        text: "{ ...working, decided: { epoch, value, spec } }",
        fault: "{ ...working, decided: { epoch, value, spec }, changedAt: clock.now() }",
      },
      {
        file: "src/core/record/join.ts",
        text: "const decided = joinDecided(a.decided, b.decided, alarms);",
        fault: `const lead = (a.changedAt ?? 0) - (b.changedAt ?? 0);
  const decided =
    lead === 0 ? joinDecided(a.decided, b.decided, alarms) : (lead > 0 ? a : b).decided;`,
      },
    ],
  },
  "takeover-unmarked": {
    story: "key-used-twice",
    what: "the second task of a key has the digest of the first, so nodes keep both (F88)",
    changes: [
      {
        file: "src/engine/submission/claim-key.ts",
        text: "takeover === 0 ? winner : { ...winner, takeover }",
        fault: "winner",
      },
    ],
  },
  "digest-unstored": {
    story: "unstored-news",
    what: "a failed write still updates the digest, so nodes that differ look equal (F20)",
    changes: [
      {
        file: "src/engine/node-services.ts",
        text: "const trie = createDigestTrie();",
        fault: `const trie = createDigestTrie();
  const { commit } = replica;
  replica.commit = (task, record, how) => {
    trie.put(record.id, recordDigest(record));
    return commit(task, record, how);
  };`,
      },
      // A second defence hides it: after a failed write all memory is dropped, digests included.
      {
        file: "src/engine/node-services.ts",
        text: "lifecycle.add({ reset: trie.clear });",
        fault: "",
      },
    ],
  },
};
