import { clusterLimits } from "./limits/cluster.ts";
import { dataLimits } from "./limits/data.ts";
import { fileLimits } from "./limits/files.ts";
import { gpuLimits } from "./limits/gpus.ts";
import { keeperLimits } from "./limits/keeper.ts";
import { workLimits } from "./limits/work.ts";

/**
 * All of Blanket's limits, with the reason for each value. Reaching a limit is always reported
 * (413, 429 or a marker line); data is never dropped silently.
 */
export const limits = {
  ...clusterLimits,
  ...dataLimits,
  ...fileLimits,
  ...gpuLimits,
  ...keeperLimits,
  ...workLimits,
  /** A task spec in canonical bytes. Larger content belongs in an uploaded file. */
  specBytesMax: 48 * 1024,
  /** The names in the `editors` of a task. They count towards the size of its spec. */
  editorsMax: 16,
  /** The absent directories that a node gossips. Other nodes take it to have the further ones. */
  absentDirectoriesMax: 64,
  /** The same for absent accounts, and for absent homes. */
  absentAccountsMax: 128,
  /** A secret's value. Encrypted and in base64, it must fit in a spec. */
  secretBytesMax: 32 * 1024,
  /** Secrets of one task type, or of one task. The keeper searches the task's output for each. */
  typeSecretsMax: 64,
  /** A JSON request body: enough for a maximal spec with heavy escaping. */
  bodyBytesMax: 512 * 1024,
  /**
   * The largest `blanket.json` that is checked for settings of the original Blanket. Such settings
   * take a few hundred bytes, but an upload with that name can have any size.
   */
  originalConfigBytesMax: 16 * 1024,
  /** Unfinished tasks on this node. Further submissions get 429. */
  openTasksMax: 250_000,
  /** Closed task records cached in memory. Older ones are read from the store on demand. */
  recentRecordsMax: 2_000,
  /** Ended tasks in each block of summaries. A node with fewer tasks keeps no summaries. */
  summaryBlockTasks: 1_000,
  /** Default and maximum number of rows in a listing. */
  listDefault: 500,
  listMax: 10_000,
  /** Tasks per request when the CLI pages through a list. Other requests run between two pages. */
  listPage: 1_000,
  /** Tasks named in the error for an ambiguous name. More would not be read. */
  candidatesMax: 10,
  /** Distinct tags per task or worker, and the length of a tag. */
  tagsMax: 64,
  tagBytesMax: 128,
  /** Length of an idempotency key and of a type name. */
  keyBytesMax: 512,
  typeNameBytesMax: 128,
  /** A task's name. The index keeps it in memory for every task. */
  nameBytesMax: 128,
  /** Labels per task, and the length of a label's key and of its value. Also kept in memory. */
  labelsMax: 32,
  labelBytesMax: 128,
  /** A working directory: PATH_MAX on Linux. */
  cwdBytesMax: 4_095,
  /** A driver's id and status for an attempt. They are part of the task's record. */
  jobIdCharactersMax: 200,
  jobStatusCharactersMax: 500,
  /** A task's image, or one of its driver options. Either may be a path: PATH_MAX on Linux. */
  driverOptionBytesMax: 4_095,
  /** A driver's problem. It is gossiped with the node's other facts. */
  driverProblemCharactersMax: 300,
  /** Slots per node. */
  slotsMax: 1_024,
  /**
   * Bounds on an external worker's lease: long enough for one request, and short enough that a lost
   * task is eventually detected.
   */
  workerLeaseMsMin: 1_000,
  workerLeaseMsMax: 24 * 3_600_000,
  /** Attempts that a retry policy may specify. */
  attemptsMax: 1_000,
  /** Newest attempts whose details are kept. At about 300 bytes each, they fit in one frame. */
  attemptsKeptMax: 100,
  /** Edit operation ids that a register value keeps, to resolve edits with an unknown result. */
  opsRemembered: 8,
  /** Concurrent log and event streams per node. */
  streamsMax: 256,
  /**
   * Events buffered for slow or reconnecting readers, about 250 bytes each. A reader that falls
   * further behind gets a `gap` event.
   */
  eventsMax: 20_000,
  /** Other nodes named in an event id, about 20 bytes each. A reader can resume on any of them. */
  heardFromMax: 32,
  /** Tasks per batch submission. */
  submissionsMax: 1_000,
  /** Messages of one queue that are submitted concurrently. */
  submittedAtOnceMax: 64,
  /**
   * Tasks that all REST requests together create concurrently: fewer while the node is slow. The
   * voters must respond to all of them within `createMsMax`.
   */
  creatingMin: 64,
  creatingMax: 256,
  /**
   * Admitted submissions: single tasks, tasks in arrays, and the bodies of both. Further ones get
   * 429. A cluster stores this many in a few seconds, well within a client's timeout.
   */
  backlogSinglesMax: 2_048,
  backlogListedMax: 8_000,
  backlogBytesMax: 32 * 1024 * 1024,
  /** Lines of `submit --from` that the CLI keeps in memory to resolve references between them. */
  linkedLinesMax: 100_000,
  /** Tasks per bulk action, and how many change concurrently; some wait for a process to exit. */
  bulkTasksMax: 10_000,
  bulkAtOnceMax: 256,
  /** Concurrent REST connections: more than streams and waits combined, yet cheap to hold. */
  connectionsMax: 8_192,
  /** The bytes of a multipart body that are not file content: `data`, headers and any preamble. */
  formOverheadBytesMax: 2 * 1024 * 1024,
  /** The rest of a body that is discarded after its response, so that the client can read that. */
  discardedBytesMax: 64 * 1024 * 1024,
  /** Memory for all request bodies that are still arriving: 64 bodies of the largest size. */
  incompleteBodiesBytesMax: 32 * 1024 * 1024,
  /** Memory for all responses that clients have not read yet: about 25,000 listed tasks. */
  unreadResponsesBytesMax: 32 * 1024 * 1024,
  /** A smaller response fits in the socket's buffer, so it does not count as unread. */
  unreadResponseBytesMin: 64 * 1024,
  /** How long a client may take to read a response while others need its memory. */
  unreadResponseMsMax: 30_000,
  /** How long a long list waits for any client to finish reading before it is refused. */
  listWaitMsMax: 1_000,
  /** Concurrent waits (`?wait`) per node. */
  waitsMax: 4_096,
  /** Reads can poll instead, so they leave the other waits to submissions. */
  readWaitsMax: 2_048,
  /** A configuration file, or a file that it names. The path may be a device that never ends. */
  configFileBytesMax: 1024 * 1024,
  /** Nesting in a TOML file. Valid files need four levels, and documents are walked recursively. */
  tomlDepthMax: 32,
  /** Problems reported for one file. More would not be read, and they travel in API responses. */
  fileProblemsMax: 50,
  /** A task type file. */
  typeFileBytesMax: 256 * 1024,
  /** The text of a cluster type. With the list of its included files, it must fit in a spec. */
  clusterTypeBytesMax: 32 * 1024,
  /** Included files that `apply` stores one by one. More go into a tar file, for a small spec. */
  singleIncludesMax: 16,
  /** `[[schedule]]` tables in one type file. One request changes them all, one after another. */
  typeSchedulesMax: 100,
  /** `[[hook]]` tables in one type file: one for each sender and kind of event. */
  typeHooksMax: 20,
  /** A hook's name is part of an owner's name and of a key. */
  hookNameBytesMax: 64,
  /** A delivery stays in memory until it is verified. Six fit `incompleteBodiesBytesMax`. */
  hookBodyBytesMax: 5 * 1024 * 1024,
  /** A value up to this size is never cut, because it may be an id, a path or a URL. */
  hookValueBytesMin: 256,
  /** `doctor` reports a failed delivery for this long, so that one on a Friday is seen. */
  failedDeliveryShownMs: 3 * 86_400_000,
  /** For one hook on one node. It slows a sender that loops, and lets a burst of pushes in. */
  hookTasksPerMinuteMax: 600,
  /** The tolerance for a signed timestamp, as in the libraries of Standard Webhooks. */
  hookClockSkewMsMax: 300_000,
  /** `hook_listen` may be public, so it gets fewer connections than REST, for a shorter time. */
  hookConnectionsMax: 1_024,
  hookRequestMsMax: 60_000,
  /** The deliveries that a node lists. With the longest reasons, they still fit one frame. */
  deliveriesKeptMax: 100,
  deliveryReasonCharactersMax: 250,
  /** Task type files per node. Any more, in name order, are skipped and reported. */
  typeFilesMax: 10_000,
  /**
   * A rendered command, or one variable with its name. Linux rejects longer strings in `execve`
   * (MAX_ARG_STRLEN: 128 KiB including the terminating zero byte).
   */
  commandBytesMax: 128 * 1024 - 1,
  /** Any duration that users enter. A longer one probably has the wrong unit. */
  durationMsMax: 3_650 * 24 * 3_600_000,
  /** A time, duration or size as text. Longer than any real one; bounds the work of matching it. */
  valueCharactersMax: 100,
  /** A schedule's expression. One that lists every value of all six fields has about 600. */
  whenCharactersMax: 1_000,
  /** Times that `schedule next` lists. A day has 86,400 seconds. */
  ticksListedMax: 100_000,
  /** Ticks in a preview, and steps and schedules in a calendar. They block the event loop. */
  calendarItemsMax: 200,
  /** A crontab to import. Debian's cron reads at most 10,000 lines. */
  crontabBytesMax: 1024 * 1024,
  /** The shortest interval of a schedule. Each tick is a synced write on a majority of voters. */
  scheduleIntervalMsMin: 1_000,
  /** Parsed cron expressions in memory, at about 1 KB each. Parsing takes microseconds. */
  expressionsCachedMax: 2_048,
  /** Distinct date fields of cron expressions in memory. croner needs up to 80 KB for each. */
  datePatternsCachedMax: 128,
  /** Time zones in memory, each with an Intl formatter. Few clusters use more. */
  zonesCachedMax: 128,
  /** Days whose offset each zone keeps in memory. Most ticks are within a year. */
  zoneDaysCachedMax: 512,
  /** Smaller unix times (before March 1973) are mistaken durations, clock times or dates. */
  unixSecondsMin: 100_000_000,
  /** The year 5138. A larger unix time is probably in milliseconds. */
  unixSecondsMax: 100_000_000_000,
  /** Progress files checked per poll. If more tasks are running, they take turns. */
  progressLooksMax: 64,
  /** One progress note. */
  progressNoteBytesMax: 200,
  /** An attempt's checkpoint. It is part of the task record, so all nodes replicate it. */
  checkpointBytesMax: 4 * 1024,
  /** The paths in one checkpoint request, which may be forwarded in one frame. */
  checkpointPathsMax: 100,
  /** How long a cleanup waits for a slot on the failed attempt's node, which has its directory. */
  cleanupReservedMs: 30_000,
  /** Operations in one synced store batch. The rest go into the next batch. */
  batchOperationsMax: 2_048,
  /** Bytes in one batch: about two LevelDB memtables, so no batch delays the others for long. */
  batchBytesMax: 8 * 1024 * 1024,
  /** Tasks named in the error about a full disk: enough to act on, and few enough for one line. */
  largestResultsMax: 3,
  /** Access tokens per cluster, including revoked ones. Every node keeps all of them in memory. */
  accessTokensMax: 10_000,
  /** Long enough to fetch a phone. A sign-in link stays in a terminal's scrollback much longer. */
  linkLifeMs: 5 * 60_000,
  /** A phone signs in once a month, and a forgotten one loses its access. */
  linkTokenLifeMs: 30 * 24 * 3_600_000,
  /** One owner's unused sign-in links on a node: enough for all their devices at once. */
  ownerLinksMax: 5,
  /** One owner's valid tokens from links, so that nobody can use up `accessTokensMax`. */
  ownerLinkTokensMax: 20,
  /** The same, with the revoked ones that have not expired: ten sign-ins a day. */
  ownerSignInsMax: 300,
  /** Owners whose last turn fair share remembers. The others count as having waited longest. */
  ownerTurnsMax: 1_000,
  /** Task types that one token can be restricted to, so that it fits in a frame. */
  tokenTypesMax: 100,
  /** Recent uploads by people and restricted tokens that a node remembers, about 300 bytes each. */
  ownUploadsMax: 100_000,
  /** Client addresses that the rate limits on requests and invalid tokens track at once. */
  callersCountedMax: 10_000,
  /** How long a local caller's name and groups are cached, and so how late a change applies. */
  accountCacheMs: 5_000,
  /** The timeout for one query of the user database, which may be on an LDAP server. */
  accountLookupMsMax: 10_000,
  /** Deleting a task user's tree holds one descriptor per level. A path cannot name more levels. */
  removeDepthMax: 2_048,
  /** Task types with their own statistics. Each takes 240 buckets, which is 0.1 to 2 MB. */
  statsTypesMax: 250,
  /** Queues that `GET /stats/current` lists. Its totals include the others. */
  statsQueuesMax: 100,
  /** Tasks in one `GET /usage`: more than a screen has rows, and their ids fit in a URL. */
  usageTasksMax: 200,
  /** Ended tasks that stay. Above it, the oldest that wrote no files are deleted. */
  stayingTasksMax: 250_000,
  /** The period of a closed task that does not stay, and whose spec has none. */
  retentionMs: 7 * 24 * 3_600_000,
  /** The shortest configurable retention. Every node must learn of an outcome before deletion. */
  retentionMsMin: 3_600_000,
} as const;
