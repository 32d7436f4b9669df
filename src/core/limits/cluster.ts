/** Members, their messages and their secret. */
export const clusterLimits = {
  /** Addresses in a join token, and seeds to join through. One reachable seed is enough. */
  seedsMax: 64,
  /** Addresses in a new join token. At about 40 characters each, it stays easy to paste. */
  tokenAddressesMax: 12,
  /** Cluster secrets that a node keeps. Former ones decrypt values not yet re-encrypted. */
  clusterSecretsMax: 16,
  /** A rotation waits until a missing member has been away this long: enough for a restart. */
  rotationGraceMs: 5_000,
  /** A node's limits and GPU tasks still count for this long without it: enough for a reboot. */
  briefAbsenceMsMax: 10 * 60_000,
  /** Time for all live members to confirm a step of a rotation. A dead one is detected in 30 s. */
  rotationStepMsMax: 40_000,
  /** Timeout of a keyring exchange, which syncs a file and its directory. */
  keyringAnswerMsMax: 5_000,
  /**
   * Gossip updates in one message, as JSON. This leaves room in the frame for the sender's own
   * description.
   */
  memberUpdatesBytesMax: 32 * 1024,
  /**
   * Task types that a node advertises, in name order, so that its description fits in a frame. It
   * still runs tasks of its other types if no other node claims them.
   */
  memberTypesMax: 250,
  /** Worker groups that a node advertises, oldest first; limited for the same reason. */
  memberGroupsBytesMax: 16 * 1024,
  /** Characters of a build's name or an ssh destination. A host name has at most 253. */
  memberTextMax: 320,
  /** Fenced task types that a node advertises. It avoids the others too. */
  memberFencesMax: 32,
  /** Machines that one node offers to wake, so that its description fits in a frame. */
  memberWakesMax: 100,
  /** Kinds of tasks that a woken machine has left waiting. With more, its pause applies to all. */
  wakeDeclinedMax: 16,
  /** Unapplied files that a node announces. The rest are counted, to keep gossip small. */
  memberUnappliedMax: 5,
  /** Failing task types that a node tracks. It forgets the least recent one. */
  breakersMax: 1_000,
  /** Descriptions of failed work that are kept for each type, to compare with work elsewhere. */
  breakerMarksMax: 16,
  /** Attempts that could not start, whose nodes are remembered so that a retry avoids them. */
  unstartedAttemptsMax: 10_000,
  /** Quarantined records that are tracked. With more, no anti-entropy round counts as complete. */
  quarantinedMax: 1_000,
  /** Timeout of an RPC to a nearby node. `timeoutFor` extends it, and the next, on a long link. */
  answerMsMax: 1_000,
  /** How long task creation waits for its voters before it retries with others. */
  createMsMax: 700,
  /** Votes that a node moves at once: enough to share synced writes, few enough to serve users. */
  voteMovesMax: 64,
  /** How long a handoff may delay a shutdown. */
  handoffMsMax: 2_000,
  /** The same for a drained node. Service managers commonly kill after 30 s or more. */
  drainedHandoffMsMax: 20_000,
  /** How long one request to remove a node waits for its votes. Clients time out after 30 s. */
  removalWaitMsMax: 20_000,
  /** Stranded tasks that a removal preview names, so that it fits on a line or two. */
  strandedNamedMax: 10,
  /**
   * Epochs that a record lists, at about 0.4 kB each. A cluster that never exceeds this can still
   * return to a release that cannot read shortened chains.
   */
  chainEpochsMax: 32,
  /** Epochs that shortening leaves. Schedules read the last two, and the others show conflicts. */
  chainEpochsKept: 8,
  /** Records in one peer frame, as JSON. A single larger record is sent alone. */
  frameItemsBytesMax: 40_000,
  /**
   * Tasks listed under one branch of the Merkle trie, and prefixes in one `compare` request. At 56
   * bytes per task, the two keep the largest response under 64 KiB.
   */
  branchTasksMax: 32,
  comparedPrefixesMax: 32,
  /**
   * One peer frame: enough for a task record and a register value, each with a maximal spec. A
   * larger frame is never sent, and receiving one closes the stream.
   */
  frameBytesMax: 128 * 1024,
  /** One record. It leaves room in a frame for the other fields, and for one more epoch. */
  recordBytesMax: 127 * 1024,
  /** `doctor` names a larger record. A maximal spec with a full chain stays just below it. */
  recordWarningBytes: 64 * 1024,
  /** Large records that `doctor` names. Schedules of one age grow at the same rate. */
  largeRecordsNamedMax: 5,
  /** The send buffer for one peer. Further messages are dropped, and that is reported. */
  peerUnsentBytesMax: 4 * 1024 * 1024,
  /** The same for gossip, whose stream is reset instead. A list of 10,000 new tasks must fit. */
  gossipUnsentBytesMax: 16 * 1024 * 1024,
  /** The header of a bulk request or response between nodes. */
  bulkHeadBytesMax: 64 * 1024,
  /** Unread data on one stream, buffered for a paused reader. libp2p resets a stream at 4 MiB. */
  bulkStreamBytesMax: 1024 * 1024,
  /** Concurrent bulk requests per peer, in each direction. */
  bulkStreamsMax: 64,
  /** Nodes per cluster. Each connects to all others and stores all records (docs/scaling.md). */
  membersMax: 512,
  /** The nodes of one gang, or of one tick of a schedule. One record lists them all. */
  fanOutMax: 128,
  /** The temporary nodes of one node's allocations. It leaves room for the other members. */
  borrowedNodesMax: 100,
  /** Of one node. Their state is gossiped with its description. */
  allocationsMax: 8,
  /** Concurrent peer connections. A full mesh needs one per member, and two while both dial. */
  peerConnectionsMax: 1_024,
  /** Addresses dialled per peer. Any more are ignored. */
  peerAddressesMax: 8,
  /** The days before today whose hours are kept: a year, and a month to report on it. */
  hoursDaysKept: 400,
  /** Between two saves of the run time of long attempts. A power cut loses what came after. */
  hoursSaveIntervalMs: 10 * 60_000,
  /** The owners in one sheet of hours. The end of each attempt writes a whole sheet. */
  sheetOwnersMax: 64,
  /** The wait for a peer's hours. A report names the peers that took longer. */
  hoursAnswerMsMax: 2_000,
} as const;
