import type { SecretView } from "../../core/named/secret.ts";

/** Manages the cluster's secrets. Nothing returns their values. */
export interface SecretControl {
  /** Sorted by name. */
  secrets(): Promise<readonly SecretView[]>;
  /** @throws FIELD_INVALID, SPEC_TOO_LARGE, FEATURE_UNSUPPORTED, TASK_UNDECIDED */
  setSecret(
    name: string,
    value: string,
    updatedBy: string,
  ): Promise<{ readonly secret: SecretView; readonly created: boolean }>;
  /** @throws SECRET_UNKNOWN, FEATURE_UNSUPPORTED, TASK_UNDECIDED */
  removeSecret(name: string): Promise<SecretView>;
}
