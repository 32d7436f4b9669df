// The drivers that need no configuration. Their names are stored, so they must never change.

export const keeperDriverName = "local";
export const externalDriverName = "external";
/** Runs commands as cron does. */
export const crontabDriverName = "crontab";
