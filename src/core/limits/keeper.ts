/** The keeper and its protocol. */
export const keeperLimits = {
  /** One line of the keeper protocol: Linux's limit on a program's arguments, plus escaping. */
  keeperLineCharactersMax: 4 * 1024 * 1024,
  /** One frame from a client. The first has its whole environment. */
  streamFrameBytesMax: 1024 * 1024,
  /** The end of a terminal's output, which a client gets when it attaches. */
  recentOutputBytes: 64 * 1024,
  /** How long an interactive task keeps its worker while it waits for a client. */
  attachWithinMs: 60_000,
  /** An idle stream carries a ping this often. A client that can resume waits for four. */
  streamPingMs: 5_000,
  /** How soon a connection ends once its port is no longer shared, as for a revoked token. */
  sharedPortCheckMs: 1_000,
  /** How long `forward` holds a connection for a schedule. Loading a model can take this long. */
  forwardWaitMsMax: 120_000,
  /**
   * How long a client keeps a silent stream that it cannot resume. After an outage of five minutes,
   * TCP may take two more to retransmit. The node's kernel gives up after about fifteen.
   */
  streamSilenceMsMax: 10 * 60_000,
  /** The open streams into tasks of one caller: enough for `make -j` and a browser. */
  callerStreamsMax: 256,
  /** The same between two nodes. They leave a quarter of `bulkStreamsMax` to files. */
  peerStreamsMax: 48,
  portsMax: 16,
  /** Attempts with an unacknowledged end that a keeper holds. Far more than `slotsMax`. */
  keeperRunsMax: 16_384,
  /** How long leftover processes may run after the command exits: enough for a `tee` or `gzip`. */
  leftoverGraceMs: 2_000,
  /** Program names in the reason that reports killed leftovers, which must stay one line. */
  leftoverNamesMax: 5,
  /** Unused pairs of output pipes that a keeper keeps. Each has a sleeping shell. */
  keeperIdlePipesMax: 32,
  /** How long a new keeper waits for the last output of an inherited run that has ended. */
  keeperStandbyWaitMs: 5_000,
  /** Tombstones of acknowledged attempts in the keeper, which make a repeated start a no-op. */
  keeperForgottenMax: 2_000,
  /** Lifetime of those tombstones: less than the minimum retention of a keyed task. */
  keeperForgottenMs: 6 * 24 * 3_600_000,
  /** The keeper's output buffer for a daemon that does not read. On overflow it must reconnect. */
  keeperUnreadBytesMax: 16 * 1024 * 1024,
} as const;
