// When release 0.2.0 imported a crontab, it put a trap before each command that had an `&`.

/** An imported job's command as its line has it. */
export function withoutTrap(command: string): string {
  return command.replace(/^trap wait EXIT; /, "");
}
