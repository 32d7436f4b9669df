/** Uploads, archives, logs and their copies. */
export const fileLimits = {
  /** One uploaded file, unless the node's configuration overrides it. */
  uploadBytesMax: 1024 ** 4,
  /**
   * From this size, transfers resume and need free space, and tasks prefer a node with the data.
   */
  largeBytes: 8 * 1024 * 1024,
  /** What large files leave free for the store and the logs, or 2 % of a smaller disk. */
  diskReserveBytes: 256 * 1024 * 1024,
  /** With less, a node starts no task. Running tasks write on while it frees space. */
  diskShortBytes: 1024 ** 3,
  /** With less, people are warned. Other programs may fill the disk at any pace. */
  diskLowBytes: 10 * 1024 ** 3,
  /** The warning assumes that the coming week adds as many results as the last one. */
  diskForecastMs: 7 * 24 * 3_600_000,
  /** A node that is short of space keeps a task's uploads for this long, for a retry. */
  uploadsKeptMs: 7 * 24 * 3_600_000,
  /** The deleted virtual environments that a task's record names. Few tasks have more than one. */
  deletedPathsMax: 5,
  /** Uploaded files per task. */
  uploadFilesMax: 100,
  /** For one step in the plan of a retry. A new directory could add thousands. */
  namedChangesMax: 20,
  /** Files, directories and links in a task's uploaded trees. Their names are held in memory. */
  treeEntriesMax: 500_000,
  /** The list of a tree's modification times, compressed or not. It is read whole. */
  timeListBytesMax: 256 * 1024 * 1024,
  /** A tree up to this size is one part. Smaller parts would save little time on any network. */
  treePartBytes: 1024 * 1024,
  /** The parts that one tree aims for. Two large trees then fit in `sourceUploads`. */
  treeParts: 32,
  /**
   * The parts, lists of times and single files that a task's sources aim for. The rest of
   * `uploadFilesMax` is for includes, secrets and later edits.
   */
  sourceUploads: 70,
  /** From this size on, the CLI suggests a data set for an upload. Code is rarely as large. */
  dataHintBytes: 100_000_000,
  /** A path inside a task's directory. */
  uploadPathBytesMax: 1024,
  /** Files that one task type includes. Pack more than that into an archive. */
  includeFilesMax: 10_000,
  /** The patterns that a download excludes, as JSON. They must fit in a request's head. */
  excludeBytesMax: 2_000,
  /** Entries in the listing of one results directory. */
  resultEntriesMax: 10_000,
  /** Entries of one directory in a tarball. They are sorted, so all are in memory at once. */
  archiveNamesMax: 1_000_000,
  /** Symbolic links in one tarball. They stay in memory until its files are extracted. */
  archiveLinksMax: 100_000,
  /** The name or target of such a link. Linux's PATH_MAX allows no more. */
  archiveLinkCharsMax: 4096,
  /** Links that are followed to see where one link leads. Linux follows no more. */
  linkHopsMax: 40,
  /** Names that are looked up on that way. It bounds the time that a hostile tarball can take. */
  linkLookupsMax: 256,
  /** Extended headers of one tar entry, or a tarball's list of omissions. Both are read whole. */
  tarMetadataBytesMax: 32 * 1024 * 1024,
  /** Fields of a tarball's global headers that affect unpacking. Real ones have none. */
  tarGlobalFieldsMax: 16,
  /** Runs of data in one sparse file of a tarball. The map is in memory while it is unpacked. */
  sparseRunsMax: 1_000_000,
  /** Omitted files that one tarball names; the rest are only counted. */
  omissionsNamedMax: 1000,
  /** The path or reason of one omission, so that the whole list fits in `tarMetadataBytesMax`. */
  omissionCharsMax: 1024,
  /** How long a tarball download may be delayed to measure its size. */
  archiveMeasureMsMax: 1_000,
  /** The log of one item in the list of a pack's items, and all logs in that list. */
  inlineLogBytesMax: 256 * 1024,
  inlineLogsBytesMax: 16 * 1024 * 1024,
  /** One read of a log file. */
  logChunkBytes: 64 * 1024,
  /** A log line in one event. A longer line continues in the next event. */
  logLineBytesMax: 64 * 1024,
  /** The tail of one log file that is returned as a string. */
  logTailBytesMax: 1024 * 1024,
  /** The end of each log file that a second node keeps for a failed task: a stack trace or two. */
  logKeptTailBytes: 8 * 1024,
  /** Entries of the log order that are kept with that tail. Both fit in one peer frame. */
  logKeptOrderMax: 512,
  /** How long a node may take to store a log tail before the next node is asked. */
  tailCopyMsMax: 5_000,
  /** The largest `retention.copies`. Each copy adds a field to the task's record. */
  copiesMax: 5,
  /** Directories that a node sends at once, and also tails. They share the disk with its tasks. */
  copiesSentMax: 4,
  /** Directories that a node receives at once, and also tails. Enough for four busy senders. */
  copiesReceivedMax: 16,
  /** The last lines at which a log stream can start. Their offsets are held in memory. */
  logTailLinesMax: 100_000,
  /** The text of a search. Percent-encoded, it must fit in a request's head. */
  logSearchCharactersMax: 1_000,
  /** What a search returns of a line, on each side of its first match. */
  logExcerptCharacters: 1_000,
  /** The matches that are listed on each side of a position. A viewer then asks for the next. */
  logPlacesEachWay: 100,
  /** The logs that one command searches at once: enough to hide the round trips. */
  logSearchesAheadMax: 8,
  /** The tasks in one request for many results: a page of a listing. */
  readsMax: 1_000,
  /** One result in such a response. A larger one is worth a request that can be continued. */
  readAnswerBytesMax: 256 * 1024,
  /** A log that such a request searches. A larger one would delay all answers after it. */
  readSearchBytesMax: 4 * 1024 * 1024,
  /** The results that a node reads at once for such a request, which bounds its memory. */
  readsAtOnceMax: 32,
  /** An attempt's log order file: a few thousand entries. Beyond that, older ones are thinned. */
  logOrderBytesMax: 64 * 1024,
  /** An attempt's usage history: about three hours of samples. Beyond that, it is thinned. */
  historyBytesMax: 96 * 1024,
  /** The most points that thinning leaves: about one for each pixel of a chart. */
  historyPointsThinned: 700,
  /** The points of all attempts in one response, which a viewer requests every few seconds. */
  historyPointsServedMax: 2_000,
  /** The histories that one request reads at once: enough to hide the round trips. */
  historyReadsMax: 4,
  /** By default, an attempt's logs may take one of this many parts of the disk's free space. */
  logDiskParts: 10,
  /** The free space that is assumed if a file system reports no size. */
  logDiskBytesAssumed: 10 * 1024 ** 3,
  /** The smallest limit of an attempt's logs. The tail that is left must hold `logTailBytesMax`. */
  logBytesMaxMin: 4 * 1024 * 1024,
  /** The files in a step's `cwd` that its record notes. A step with more is always repeated. */
  namedFilesMax: 64,
  /** A pack notes more files while their stamps fit into this much JSON, as 64 long paths do. */
  packStampsCharactersMax: 15_000,
  /** The words of a step's command that are looked up as files, which delays its start. */
  namedPathsMax: 5_000,
  /** The files below one directory or glob whose times are read before a step starts. */
  stampedFilesMax: 10_000,
  /** The directories of a `cwd` that a retry searches. With more, it repeats the step. */
  sourceDirectoriesMax: 50_000,
  /** The sources of single items that a retry tells apart. Any other counts for all items. */
  itemSourcesMax: 500,
  /** A larger source is not read, and is assumed to load the scripts of all other steps. */
  sourceBytesMax: 4 * 1024 * 1024,
  /** Of a longer job script, only this much is searched for directives. */
  jobScriptBytesMax: 64 * 1024,
  /** More than any batch system has, and few enough to compare each with all others. */
  jobScriptOptionsMax: 300,
  /** The newest half-written paths that each of their 256 records keeps, within `specBytesMax`. */
  unfinishedPathsMax: 400,
} as const;
