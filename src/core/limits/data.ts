/** Data sets. */
export const dataLimits = {
  /** Files and empty directories in one version. A node holds its manifest in memory. */
  dataFilesMax: 4_000_000,
  /** The text of a manifest: that many files, with paths of 190 bytes. */
  manifestBytesMax: 1024 ** 3,
  /** A path in a data set. With the data directory before it, it must fit in PATH_MAX. */
  dataPathBytesMax: 3_000,
  /** The name of a data set. With an account, it must fit in the name of a directory. */
  dataNameCharsMax: 64,
  /** The data sets of one task. Each adds about 200 bytes to its spec. */
  dataUsesMax: 32,
  /** The ranges of files in one request. They must fit in a URL. */
  dataRangesMax: 400,
  /** The copies that a node gossips: those that tasks need, and then those that were used last. */
  dataHeldMax: 256,
  /** The transfers that a node gossips. */
  dataTransfersMax: 16,
  /** The latest cases of damage that the record of a version keeps. */
  dataDamageMax: 16,
  /** Files in one page of a listing. */
  dataFilesListedMax: 1_000,
  /** The dropped files of one data set that a backup recognizes if they return. About 50 MB. */
  droppedContentsMax: 1_000_000,
  /** A keeper that is away for longer is replaced. A reboot must not move terabytes. */
  keeperAwayMsMax: 3_600_000,
  /** The files of an interrupted `put` stay for this long, unless the node is short of space. */
  unfinishedDataMs: 7 * 24 * 3_600_000,
} as const;
