/**
 * Every bound of Blanket in one place: name, value, and why that value.
 * Reaching one is always said to the caller (413, 429, a marker line), never handled by silent
 * loss.
 */
export const limits = {
  /** A task spec in canonical bytes; larger content belongs in an uploaded file. */
  specBytesMax: 48 * 1024,
  /** A JSON request body: a spec at its limit with generous escapes. */
  bodyBytesMax: 512 * 1024,
  /**
   * A `blanket.json` that is looked at for settings of the original Blanket: those take some
   * hundred bytes, while people upload files of that name of any size.
   */
  originalConfigBytesMax: 16 * 1024,
  /** One uploaded file, unless the node's configuration says otherwise. */
  uploadBytesMax: 1024 * 1024 * 1024,
  /** Files of one task. */
  uploadFilesMax: 100,
  /** A path inside a task's directory. */
  uploadPathBytesMax: 1024,
  /** Files that one task type includes; more belong in an archive. */
  includeFilesMax: 10_000,
  /** Entries of one directory among a task's results that are listed. */
  resultEntriesMax: 10_000,
  /** Names of one directory that is packed: they are put in order, and so are in memory at once. */
  archiveNamesMax: 1_000_000,
  /** Symbolic links of one archive, which are kept in memory until the files are there. */
  archiveLinksMax: 100_000,
  /** How long an archive's first byte may wait for its size to be known. */
  archiveMeasureMsMax: 1_000,
  /** Tasks that are not closed, on this node; the next one is refused with 429. */
  openTasksMax: 200_000,
  /** Closed task records kept whole in memory; older ones are read from the store on demand. */
  recentRecordsMax: 2_000,
  /** Rows of one listing when the caller names no limit, and at most. */
  listDefault: 500,
  listMax: 10_000,
  /** Distinct tags of one task or worker, and the length of one. */
  tagsMax: 64,
  tagBytesMax: 128,
  /** A task's key, and a type's name. */
  keyBytesMax: 512,
  typeNameBytesMax: 128,
  /** Slots of one node. */
  slotsMax: 1_024,
  /**
   * How long an external worker may be silent before it counts as gone: long enough for a call, and
   * short enough that a lost task is found out about.
   */
  workerLeaseMsMin: 1_000,
  workerLeaseMsMax: 24 * 3_600_000,
  /** Attempts that a retry policy may ask for. */
  attemptsMax: 1_000,
  /** The newest attempts, whose details a task keeps: some 300 bytes each, in one frame. */
  attemptsKeptMax: 100,
  /** The last edits that a value remembers, to judge one whose fate is unknown. */
  opsRemembered: 8,
  /** Addresses in one join token, and nodes that one is told to join: one that answers will do. */
  seedsMax: 64,
  /** Log and event streams open at once on one node. */
  streamsMax: 256,
  /**
   * Events that a node holds for readers that come back or are slow, some 250 bytes each; past it
   * they are told that some are missing.
   */
  eventsMax: 20_000,
  /** Other nodes that an event's id names, some 20 bytes each: its reader can go on from those. */
  heardFromMax: 32,
  /**
   * Tasks of one array that is submitted, and how many of them at a time: the voters have to answer
   * for all of those within `createMsMax`.
   */
  submissionsMax: 1_000,
  submittedAtOnceMax: 64,
  /** Tasks that one request changes, and how many of them at a time: some wait for processes. */
  bulkTasksMax: 10_000,
  bulkAtOnceMax: 256,
  /** Connections to REST at once; more than streams and waits together, and few enough to hold. */
  connectionsMax: 8_192,
  /** Waits (`?wait`) open at once on one node. */
  waitsMax: 4_096,
  /** One read of a log file. */
  logChunkBytes: 64 * 1024,
  /** A log line sent as one event; a longer one is cut there and goes on in the next. */
  logLineBytesMax: 64 * 1024,
  /** The end of one log file that is given as text. */
  logTailBytesMax: 1024 * 1024,
  /** Notes on the order of an attempt's two logs, some thousands; beyond it older ones thin out. */
  logOrderBytesMax: 64 * 1024,
  /**
   * What the logs of an attempt take together, unless the node's configuration says otherwise, and
   * the least that it may say: their ends must hold the text above.
   */
  logBytesMax: 50 * 1024 * 1024,
  logBytesMaxMin: 4 * 1024 * 1024,
  /** A task type file. */
  typeFileBytesMax: 256 * 1024,
  /** Task type files of one node; those past it, by name, are not read and that is said. */
  typeFilesMax: 10_000,
  /**
   * A command ready to run, and one variable with its name: Linux takes no longer string from
   * `execve` (MAX_ARG_STRLEN, 128 KiB with the closing zero byte).
   */
  commandBytesMax: 128 * 1024 - 1,
  /** Any duration that users write: longer ones are a mistake of units. */
  durationMsMax: 3_650 * 24 * 3_600_000,
  /** Progress files that are looked at each time; where more tasks run they take turns. */
  progressLooksMax: 64,
  /** Bytes of one progress note. */
  progressNoteBytesMax: 200,
  /** What an attempt leaves for the next one: it travels with the record, to all nodes. */
  checkpointBytesMax: 4 * 1024,
  /**
   * Rumours of one message between nodes, as JSON: half a frame, which leaves room for the sender's
   * own description.
   */
  memberUpdatesBytesMax: 32 * 1024,
  /** Operations of one synced batch of the store; the rest goes into the next batch. */
  batchOperationsMax: 2_048,
  /**
   * Their bytes: about two of LevelDB's memory tables, so that no batch holds up the others long.
   */
  batchBytesMax: 8 * 1024 * 1024,
  /** One line between daemon and keeper: what Linux takes at most for a program, with escapes. */
  keeperLineCharactersMax: 4 * 1024 * 1024,
  /** Attempts whose end nobody has acknowledged that a keeper holds: more than slots, by far. */
  keeperRunsMax: 16_384,
  /**
   * Acknowledged attempts that a keeper remembers, so that a repeated start is not a second one.
   */
  keeperForgottenMax: 2_000,
  /** For so long: less than a task with a key stays at least. */
  keeperForgottenMs: 6 * 24 * 3_600_000,
  /**
   * What a keeper has said to a daemon that does not read; past it the daemon must connect anew.
   */
  keeperUnreadBytesMax: 16 * 1024 * 1024,
  /**
   * Task types that a node tells others about, by name: its description must fit into a frame.
   * Those past it run as well, when nobody else takes them.
   */
  memberTypesMax: 250,
  /** Groups of workers with the same tags that it tells about, the oldest first; also for that. */
  memberGroupsBytesMax: 16 * 1024,
  /** Records that are kept out and named; with more of them no comparison counts as whole. */
  quarantinedMax: 1_000,
  /** How long a question to another node waits for its answer, in milliseconds. */
  answerMsMax: 1_000,
  /** How long the creation of a task waits for its voters before it is tried with others. */
  createMsMax: 700,
  /** Records in one frame between nodes, as JSON; a single one that is longer goes alone. */
  frameItemsBytesMax: 40_000,
  /**
   * Tasks below one branch of the digest trie that are listed one by one, and prefixes that one
   * question about it names. Together they keep the longest answer, of 56 bytes a task, under a
   * frame's 64 KiB.
   */
  branchTasksMax: 32,
  comparedPrefixesMax: 32,
  /**
   * One frame between two nodes: a task's record and its register's value, with a spec at its limit
   * in each. A larger one is not sent, and ends the stream it comes by.
   */
  frameBytesMax: 128 * 1024,
  /** What waits to be written to one other node; messages past it are lost, and that is said. */
  peerUnsentBytesMax: 4 * 1024 * 1024,
  /** The head of a bulk request between nodes, and that of its answer. */
  bulkHeadBytesMax: 64 * 1024,
  /** Bulk requests to one other node at once, and from it. */
  bulkStreamsMax: 64,
  /** Nodes of one cluster: each is connected to all others, and hears all that they tell. */
  membersMax: 128,
  /** Connections to other nodes at once; a full mesh needs one for each member. */
  peerConnectionsMax: 1_024,
  /** Addresses of one other node that are dialled; those past it are ignored. */
  peerAddressesMax: 8,
  /** Access tokens of a cluster, revoked ones included: each node holds all in memory. */
  accessTokensMax: 10_000,
  /** Addresses whose requests, or wrong tokens, are counted at once. */
  callersCountedMax: 10_000,
  /**
   * Closed tasks older than this leave with their registers and results, unless they say otherwise.
   */
  retentionMs: 7 * 24 * 3_600_000,
  /** The shortest that users may ask for: all nodes have to hear of an end before it is dropped. */
  retentionMsMin: 3_600_000,
} as const;
