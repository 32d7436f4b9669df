// An imported job is stored as a bash command that starts it as cron would. Nodes of every release
// run that wrapper correctly, so it stays the stored form. Users see and edit its parts.

import { posixShellOf } from "../task-type/executor.ts";
import { hasShebang, withInterpreter } from "../task-type/shebang.ts";
import { quoteWord } from "../task-type/template.ts";

type Variables = Readonly<Record<string, string>>;

export interface CronJob {
  readonly command: string;
  /** Only those for which `isShellVariable` holds. */
  readonly variables: Variables;
  /** The standard input, without its final newline. */
  readonly input?: string | undefined;
  /** The job fails if it runs as anyone else. */
  readonly user?: string | undefined;
  readonly startsAtHome: boolean;
}

export const cronShell = "/bin/sh";

/** These would change how the node starts bash, so only the job's own shell gets them. */
export function isShellVariable(name: string): boolean {
  return /^(?:PATH|DEFAULT_COMMAND|BASH_ENV|BASHOPTS|SHELLOPTS)$/.test(name);
}

/** The result is stored data: `unwrapJob` no longer reads existing jobs if it changes. */
export function wrapJob({ command, variables, input, user, startsAtHome }: CronJob): string {
  const pairs = Object.entries(variables).map((pair) => quoteWord(pair.join("=")));
  return [
    ...(user === undefined ? [] : [userGuard(user)]),
    startsAtHome ? "cd && exec" : "cd . && exec",
    ...(pairs.length === 0 ? [] : ["/usr/bin/env", ...pairs]),
    shellCall(command),
    // A here-string adds the final newline.
    ...(input === undefined ? [] : [`<<<${quoteWord(input)}`]),
  ].join(" ");
}

function shellCall(command: string): string {
  // With bash's own path as $0, `cd "$(dirname "$0")"` would enter /usr/bin.
  if (hasShebang(command)) return `"$BASH" -c ${quoteWord(withInterpreter(command))} bash`;
  // The space keeps the shell from reading the command as an option.
  return `"$SHELL" -c ${quoteWord(/^ *[-+]/.test(command) ? ` ${command}` : command)}`;
}

/** Another node, or this one after a change of its configuration, may have another user. */
function userGuard(user: string): string {
  const message = quoteWord(`this job must run as the user ${user}`);
  return `[ "$(id -un)" = ${quoteWord(user)} ] || { echo ${message} >&2; exit 126; };`;
}

const word = String.raw`'[^']*'(?:\\''[^']*')*`;
const wrapper = new RegExp(
  String.raw`^(?:\[ "\$\(id -un\)" = (${word}) \] \|\| \{ echo ${word} >&2; exit 126; \}; )?` +
    String.raw`cd (\. )?&& exec(?: /usr/bin/env((?: ${word})+))? "\$(?:SHELL|BASH)" -c (${word})` +
    `(?: bash)?(?: <<<(${word}))?`,
);

/** The values of the single-quoted words. */
function wordsIn(text = ""): readonly string[] {
  const words = text.match(new RegExp(word, "g")) ?? [];
  return words.map((one) => one.slice(1, -1).replaceAll(String.raw`'\''`, "'"));
}

/** The inverse of `wrapJob`. Undefined for any text that it would not write exactly so. */
export function unwrapJob(text = ""): CronJob | undefined {
  const [, user, dot, assignments, call, input] = wrapper.exec(text) ?? [];
  const [code] = wordsIn(call);
  if (code === undefined) return undefined;
  const pairs = wordsIn(assignments).flatMap((pair) => {
    const [name = ""] = pair.split("=", 1);
    return isShellVariable(name) ? [[name, pair.slice(name.length + 1)] as const] : [];
  });
  const parts = {
    variables: Object.fromEntries(pairs),
    input: wordsIn(input)[0],
    user: wordsIn(user)[0],
    startsAtHome: dot === undefined,
  };
  const script = wordsIn(code).find(hasShebang);
  return [code, code.slice(1), script ?? ""]
    .map((command) => ({ ...parts, command }))
    .find((job) => wrapJob(job) === text);
}

/** Also true if text follows the wrapper. */
export function startsWithWrapper(text = ""): boolean {
  return wrapper.test(text);
}

export function wrapperMistake(text = ""): string | undefined {
  const isFollowed =
    startsWithWrapper(text) && /(?:[;\n]\s*|&&|\|\||[&|]\s+)\S/.test(text.replace(wrapper, ""));
  return isFollowed
    ? `has commands after exec "$SHELL" -c '…', which never run; move them inside the quotes`
    : undefined;
}

/**
 * The job as a script for its own shell, which ends with the user's command, so that appended lines
 * run. Undefined if only the wrapper can start it: another language has no place for the setup.
 */
export function jobScript(
  job: CronJob,
  shell = "",
): { readonly command: string; readonly executor?: string } | undefined {
  const { command, variables } = job;
  const setup = setupLines(job);
  if (hasShebang(command)) return setup.length === 0 ? { command } : undefined;
  // A shell reads the other variables only when it starts.
  const isSettable = Object.keys(variables).every((name) => name === "PATH");
  if (!isSettable || !shell.startsWith("/") || !posixShellOf(shell)) return undefined;
  // A newline after a backslash would remove it.
  const end = /[\\\n]$/.test(command) ? "" : "\n";
  return { command: [...setup, command].join("\n") + end, executor: shell };
}

function setupLines({ variables, input, user, startsAtHome }: CronJob): readonly string[] {
  let mark = "INPUT";
  while (input?.includes(mark)) mark += "_";
  return [
    ...(user === undefined ? [] : [userGuard(user)]),
    ...(startsAtHome ? ["cd || exit"] : []),
    ...Object.entries(variables).map(([name, value]) => `export ${name}=${quoteWord(value)}`),
    ...(input === undefined ? [] : [`exec <<'${mark}'`, input, mark]),
  ];
}

const scriptSetup = new RegExp(
  String.raw`^(?:\[ "\$\(id -un\)" = (${word}) \].*\n)?(?:cd \|\| exit\n)?` +
    String.raw`(?:export PATH=${word}\n)?(?:exec <<'(INPUT_*)'\n([^]*?)\n\2\n)?`,
);

/** What identifies the job in the command of a type file, which may have been edited. */
export function jobInScript(text: string): Pick<CronJob, "command" | "input" | "user"> {
  const [setup = "", user, , input] = scriptSetup.exec(text) ?? [];
  return (
    unwrapJob(text) ?? { command: text.slice(setup.length).trim(), input, user: wordsIn(user)[0] }
  );
}

/** The fields that replace the wrapper in a schedule's task. @see docs/rest.md#imported-jobs */
export interface CronFields {
  readonly cron?: boolean;
  readonly cronInput?: string;
  readonly cronUser?: string;
}

interface Task {
  readonly type: string;
  readonly environment: Variables;
  readonly cwd?: string;
}

/** The task as users edit it. Returns any other task than an intact imported job unchanged. */
export function toEditableTask<T extends Task>(task: T): T & CronFields {
  const job = task.type === "bash_task" && unwrapJob(task.environment["DEFAULT_COMMAND"]);
  if (!job || "DEFAULT_COMMAND" in job.variables) return task;
  const { cwd, ...rest } = task;
  if (!job.startsAtHome && cwd === undefined) return task;
  return {
    // A stored `cwd` has no effect if the wrapper goes to the home directory.
    ...(job.startsAtHome ? (rest as T) : task),
    environment: { ...task.environment, ...job.variables, DEFAULT_COMMAND: job.command },
    cron: true,
    ...(job.input !== undefined && { cronInput: job.input }),
    ...(job.user !== undefined && { cronUser: job.user }),
  };
}

/** The inverse of `toEditableTask`. Returns a task without `cron` unchanged. */
export function toWrappedTask<T extends Task & CronFields>(task: T): T {
  const { cron, cronInput: _input, cronUser: _user, ...rest } = task;
  return cron ? ({ ...rest, environment: storedEnvironment(task) } as T) : task;
}

/** The variables to store for a task with `cron`. */
export function storedEnvironment(task: Task & CronFields): Variables {
  const { DEFAULT_COMMAND: command = "", ...variables } = task.environment;
  const { cronInput: input, cronUser: user, cwd } = task;
  return jobEnvironment({ command, input, user, startsAtHome: cwd === undefined }, variables);
}

/** Divides all of a job's variables between the task and the wrapper. */
export function jobEnvironment(job: Omit<CronJob, "variables">, all: Variables): Variables {
  const pairs = Object.entries({ SHELL: cronShell, ...all });
  const variables = Object.fromEntries(pairs.filter(([name]) => isShellVariable(name)));
  return {
    ...Object.fromEntries(pairs.filter(([name]) => !isShellVariable(name))),
    DEFAULT_COMMAND: wrapJob({ ...job, variables }),
  };
}

/** The variables of a run, with the user's command in place of the wrapper. */
export function shownVariables(environment: Variables): Variables {
  const job = unwrapJob(environment["DEFAULT_COMMAND"]);
  return job ? { ...environment, ...job.variables, DEFAULT_COMMAND: job.command } : environment;
}
