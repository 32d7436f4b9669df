import type { BackupControl } from "../../ports/control/backup.ts";
import { createBackup } from "../backup/backup.ts";
import { createDataRestore } from "../backup/restore-data.ts";
import { beginRestore, restoreBatch, restoreResults } from "../backup/restore.ts";
import { resumeRestore } from "../backup/resume.ts";

type BackupApiDeps = Parameters<typeof createBackup>[0] & Parameters<typeof resumeRestore>[0];

export function createBackupApi(deps: BackupApiDeps): BackupControl {
  return {
    backup: createBackup(deps),
    beginRestore: (source, requires) => beginRestore(deps, source, requires),
    restore: (batch) => restoreBatch(deps, batch),
    restoreResults: (id, attempt, archive) => restoreResults(deps, id, attempt, archive),
    ...createDataRestore(deps),
    resumeRestore: (by) => resumeRestore(deps, by),
  };
}
