import { inputRulesOf } from "../../../core/rights/restriction.ts";
import type { TaskTypeView } from "../../../core/task-type/type-view.ts";
import type { OptionName } from "../../task-form/options.ts";
import { refusedIfRestricted } from "../../task-form/restricted.ts";

/** What the node accepts from the user's token, in addition to a type's declared variables. */
export interface Allowed {
  readonly hasExtras: boolean;
  /** Files and directories that may be uploaded. `.` allows any. */
  readonly uploadPaths: readonly string[];
  readonly refusedOptions: readonly OptionName[];
}

export function allowedFor(view: TaskTypeView | undefined, isRestricted: boolean): Allowed {
  if (!isRestricted) return { hasExtras: true, uploadPaths: ["."], refusedOptions: [] };
  const uploadPaths = view?.valid ? inputRulesOf(view.name, view).uploadPaths : [];
  const needFiles = uploadPaths.length === 0 ? (["stdin", "each"] as const) : [];
  return {
    hasExtras: false,
    uploadPaths,
    refusedOptions: [...refusedIfRestricted, ...needFiles],
  };
}
