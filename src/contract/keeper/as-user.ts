/** The identity under which a root keeper runs a command. */
export interface RunUser {
  readonly userId: number;
  readonly groupId: number;
  readonly groupIds: readonly number[];
  readonly umask: number;
  /** The keeper also runs commands of other users. Requires `people` in the hello. */
  readonly isPerson?: true;
}

interface Program {
  readonly argv: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

/**
 * Wraps a command so that it runs as `user`, with the same pid. `posix_spawn` cannot change the
 * user, so setpriv(1) does. That program starts as root, and must not see the task's variables:
 * LD_PRELOAD would run the task's code as root.
 */
export function asUser({ userId, groupId, groupIds }: RunUser, command: Program): Program {
  const { argv, environment } = shielded(command);
  const identity = [`--reuid=${userId}`, `--regid=${groupId}`, `--groups=${groupIds.join(",")}`];
  return { argv: ["setpriv", ...identity, "--inh-caps=-all", "--", ...argv], environment };
}

/**
 * Hides a command's variables from the programs that run before it, which can then neither obey nor
 * change them. They travel under neutral names, and env(1) restores them. No value appears on a
 * command line.
 */
export function shielded(command: Program): Program {
  const variables = Object.entries(command.environment).map(
    ([name, value], index) => [`V${index}`, `${name}=${value}`] as const,
  );
  const restore = ["-i", "--", ...variables.map(([name]) => `\${${name}}`)].join(" ");
  // env would take such a program for one more variable, or for an option.
  const isAmbiguous = /^-$|=/.test(command.argv[0] ?? "");
  return {
    argv: [
      "env",
      "-S",
      restore,
      ...(isAmbiguous ? ["/bin/sh", "-c", 'exec "$@"', "sh"] : []),
      ...command.argv,
    ],
    environment: { PATH: "/usr/bin:/bin", ...Object.fromEntries(variables) },
  };
}
