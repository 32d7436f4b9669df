/** Schedules, notifications, pools, groups and resources. */
export const workLimits = {
  /** A schedule's task in canonical bytes. Its record holds it twice, beside the queue. */
  scheduleTaskBytesMax: 12 * 1024,
  /** A schedule's title, in code points. It is one line of a list. */
  scheduleTitleCharactersMax: 200,
  /** Ticks that wait in one schedule, and so the ticks of one backfill. Each tick rewrites them. */
  queuedTicksMax: 1_000,
  /** Ticks that one change of a schedule turns into runs. */
  outboxTicksMax: 50,
  /** A schedule's entries about ticks that did not run. Older ones are dropped. */
  skippedEntriesMax: 20,
  /** Backfilled ranges that a schedule remembers after their runs are deleted. */
  backfilledRangesMax: 20,
  /** The largest `keepRuns`. Each tick looks at the index row of every kept run. */
  keepRunsMax: 10_000,
  /** Failed runs that a schedule keeps by default: 16 hours of a job that fails every minute. */
  failedRunsKept: 1_000,
  /** Runs that outlive the default retention, so that a rare job has a history. */
  lastRunsKept: 10,
  /** Channels in one `notify`. Each event stores one receipt for each in the record. */
  notifyChannelsMax: 8,
  /** Channels in one node's config. Their names are gossiped with the node's description. */
  nodeChannelsMax: 32,
  /** One try to send a message. It must end well before another node takes over. */
  messageSendMsMax: 10_000,
  /** The wait for a server's confirmation after a whole mail was handed over. */
  mailConfirmMsMax: 60_000,
  /** The longest pause that a receiver may ask for. */
  retryAfterMsMax: 3_600_000,
  /** A later call would tell a monitor that all is well when it may no longer be. */
  heartbeatAgeMsMax: 300_000,
  /** The longest pause between tries, so that a receiver that is back is found soon. */
  messageRetryMsMax: 300_000,
  /** The longest pause after refusals, so that a receiver that was repaired is found. */
  channelPauseMsMax: 3_600_000,
  /** It outlasts a long weekend. An older message is given up, so that its task can be deleted. */
  messageAgeMsMax: 7 * 86_400_000,
  /** An older failure of a retried group is not reported, unless it has a receipt already. */
  retryFailureAgeMsMax: 86_400_000,
  /** The body of an error response. A longer one is a web page, and has no short reason. */
  refusalCharactersMax: 16_384,
  /** The receiver's own reason. With the status, it must fit a delivery error. */
  receiverReasonCharactersMax: 140,
  /** A channel gets this many messages at once, and then one per interval. More are summarised. */
  messageBurstMax: 10,
  messageIntervalMs: 10_000,
  /** Jobs whose first failure or output is sent in full although the channel is at that limit. */
  newsBurstMax: 30,
  /** Messages that one summary replaces. Each needs a receipt before the next summary. */
  summaryMessagesMax: 10_000,
  /** Messages that a summary lists. It must fit a chat message and a task's variables. */
  summaryListedMax: 10,
  /** A title, a reason or a delivery error. */
  messageLineCharactersMax: 200,
  /** The item of a failed member. Five of them must leave room for the log in a chat message. */
  messageItemCharactersMax: 100,
  /** The end of the log in a message, and in one whose rule has the event `output`. */
  messageLogCharactersMax: 2_500,
  messageOutputCharactersMax: 25_000,
  /** How much of a log with progress bars is read for a message. All of it has to be masked. */
  messageRedrawnBytesMax: 256 * 1024,
  /** Imported cron jobs that a node runs at once, without slots. */
  crontabJobsMax: 200,
  /** Items of each step in the preview of a submission, which a person reads. */
  previewItemsMax: 10,
  /** Runs in a schedule's view. */
  recentRunsShown: 10,
  /**
   * Schedules that a node advances at once. More would delay the first without helping the last.
   */
  schedulesAdvancingMax: 64,
  /** The entries of a pool's record, which must fit in a spec: 460 permits. */
  poolBytesMax: 47_000,
  /** The largest limit of a pool. The permits of so many tasks fit in its record. */
  poolLimitMax: 400,
  /** The starts and the period of a rate. No cluster starts more, and no quota lasts longer. */
  rateCountMax: 1_000_000,
  ratePeriodMsMax: 31 * 86_400_000,
  /** Waiting tasks in a pool's view. */
  poolWaitersShown: 10,
  /** Members of one array. Each that has ended keeps an index row of about 500 bytes. */
  arrayItemsMax: 1_000_000,
  /** Items in one pack. Its spec and its outcome have up to one character for each. */
  packItemsMax: 1_000,
  /** Unfinished packs of one group. Its spec has about twice as much for each as for a member. */
  activePacksMax: 500,
  /** A file of items. It is in memory while its array runs. */
  itemsBytesMax: 64 * 1024 * 1024,
  /** The files of an array that a retry searches for `BLANKET_INDEX`, while its caller waits. */
  indexSearchBytesMax: 256 * 1024 * 1024,
  /** Items that are checked at submission. A later one that is wrong fails its member. */
  itemsCheckedMax: 10_000,
  /** One item, or one row of a table. It becomes part of its member's spec. */
  itemBytesMax: 16 * 1024,
  /** Items of one batch. As arguments, 10,000 paths fit into the usual 2 MiB of a command. */
  batchItemsMax: 10_000,
  /** Files that an array hands out, one to each member. Each is a synced write on two nodes. */
  uploadedItemsMax: 10_000,
  /** Steps of a workflow. Each change of a run rewrites one character for each. */
  stepsMax: 1_000,
  /** A step's name. It also names a directory and starts the names of variables. */
  stepNameBytesMax: 64,
  /** Steps of a workflow that are arrays. Each has its counts in the run's spec. */
  arrayStepsMax: 50,
  /** Members and inner steps that one retry names. They are stored in the run's spec. */
  retryPathsMax: 50,
  /** Workflows inside one another. */
  workflowDepthMax: 5,
  /** Unfinished members of one group. The group's spec lists them. */
  activeMembersMax: 1_000,
  /** Member states in one response, which is then under 100 KB. */
  memberStatesMax: 1_000,
  /** Parts in the summary of an array: enough for a bar across a screen. */
  arrayPartsMax: 100,
  /** Steps of a workflow that ask a person, and the length of a question. Its record holds them. */
  approvalsMax: 20,
  questionCharactersMax: 200,
  /** The spec of a group before it starts. The rest of a frame is for its progress. */
  groupSpecBytesMax: 20 * 1024,
  /** A workflow's plan in a line of an export, as JSON. The line must fit in a request body. */
  exportedPlanBytesMax: 384 * 1024,
  /** Dependencies of one task. To wait for more, make them a group. */
  dependenciesMax: 100,
  /** Entries of a file list that a node fetches at once. Each is synced, on one of 4 threads. */
  listedFetchesMax: 4,
  /** Patterns in a task's `outputs`. Each is tested against the files in its directory. */
  outputPatternsMax: 100,
  /** The grace that a caller who is no admin can set. A preemption or a drain waits that long. */
  killGraceMsMax: 600_000,
  /** Keys in a `[resources]` table. A node's table is gossiped with its other facts. */
  resourcesMax: 16,
  resourceNameBytesMax: 32,
  /** The alternatives in `gpuModel`. Placement compares each with every card. */
  gpuModelsMax: 16,
  /** The size of NVML's buffer for the name of a card. */
  gpuModelBytesMax: 96,
  /** The kernel's smallest CPU quota: 1 ms in each period of 100 ms. */
  millicoresMin: 10,
  /** No shell starts with less, so a smaller number lacks its unit. */
  memoryBytesMin: 1_000_000,
  /** These three are beyond any one machine, so a larger number is a mistake. */
  cpusMax: 10_000,
  memoryBytesMax: 1e15,
  gpusMax: 256,
  /** Each process needs its own context on a GPU, and few have memory for over a hundred. */
  gpuThousandthsMin: 10,
  /** The kernel's PID_MAX_LIMIT. */
  pidsMax: 4_194_304,
  /** A named resource. Sums of these stay exact. */
  resourceCountMax: 1_000_000_000,
  /** A task's `$BLANKET_OUTPUT`. It is part of the task record, so all nodes replicate it. */
  resultBytesMax: 4 * 1024,
  /** The variables that a task inherits from all of its dependencies. */
  inheritedBytesMax: 12 * 1024,
  /** One result of an MCP tool: about 5,000 tokens of a model's context. */
  toolResultCharactersMax: 20_000,
  /** One description, error or field in it. */
  toolTextCharactersMax: 1_000,
  /** An image in a result. Some clients reject a result above 1 MB, and base64 adds a third. */
  toolImageBytesMax: 700_000,
  /** Clients allow 64 characters, including a prefix such as `mcp__blanket__`. */
  toolNameMax: 48,
  /** Clients reject a longer name of an argument. */
  toolArgumentNameMax: 64,
  /** Task types with a tool of their own. Some clients take 128 tools from all servers together. */
  typeToolsMax: 64,
  /** Many clients give up on a call after a minute. */
  toolWaitSecondsMax: 50,
} as const;
