/** A person's Unix account on this machine. Its ids may differ on other machines. */
export interface LocalAccount {
  readonly name: string;
  readonly userId: number;
  readonly groupId: number;
  readonly groupIds: readonly number[];
  readonly home: string;
  readonly shell: string;
}

/** The people whose tasks this node may run. */
export interface Accounts {
  readonly taskUser?: LocalAccount | undefined;
  /**
   * Undefined if the account does not exist, is not listed, or cannot be looked up now. Each answer
   * is cached for `limits.accountCacheMs`. Never rejects.
   */
  find(name: string): Promise<LocalAccount | undefined>;
  /**
   * Whether one of these absolute paths exists, as seen by that account, or without a name by the
   * task user. @throws STORE_UNAVAILABLE if that is unknown
   */
  seesAny(name: string | undefined, paths: readonly string[]): Promise<boolean>;
  /**
   * The start of the text at an absolute path, read as that user. Empty unless it is a readable
   * file. @throws STORE_UNAVAILABLE if that is unknown
   */
  readStart(name: string | undefined, path: string, bytesMax: number): Promise<string>;
}
