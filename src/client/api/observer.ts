/**
 * `members` counts the saved members of a group, `listing` files, and `waiting` nothing. The other
 * phases count bytes.
 */
export interface TransferProgress {
  readonly phase:
    | "listing"
    | "reading"
    | "sending"
    | "waiting"
    | "copying"
    | "downloading"
    | "members";
  readonly done: number;
  readonly total?: number | undefined;
  /** The node that gets the copy. */
  readonly node?: string;
}

/** Something that a person should know, but that does not stop the call. */
export interface Notice {
  readonly kind: "skipped" | "warning" | "outage";
  /** It may contain any character of a file's name. */
  readonly message: string;
}

/** How a caller watches and stops a long call. */
export interface Observer {
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: TransferProgress) => void) | undefined;
  readonly onNotice?: ((notice: Notice) => void) | undefined;
}
