/** The disk space of tasks on all nodes, which is what removing them would free. */
export interface SizesView {
  readonly totalBytes: number;
  /** Largest first. A group includes its members. */
  readonly tasks: readonly { readonly id: string; readonly sizeBytes: number }[];
  /** The nodes whose files are not counted, because they did not answer. */
  readonly missingNodes: readonly string[];
}
