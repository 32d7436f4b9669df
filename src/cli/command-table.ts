import type { Command } from "./command.ts";
import { dataCommands } from "./data/subcommands.ts";
import type { Declaration } from "./outline/outline.ts";
import { scheduleCommands } from "./schedule/subcommands.ts";

type CommandClass = Declaration & (new (id: string, argv: readonly string[]) => Command);

type CommandLoaders = Readonly<Record<string, () => Promise<CommandClass>>>;

/**
 * Every command, under its heading and in the order that help shows. This is the only place that
 * registers a command, so each one has a group. Commands load on demand: oclif's own discovery and
 * help would load them all on every run.
 */
export const commandGroups: Readonly<Record<string, CommandLoaders>> = {
  "Run tasks": {
    run: async () => (await import("./commands/run.ts")).Run,
    submit: async () => (await import("./commands/submit.ts")).Submit,
    wait: async () => (await import("./commands/wait.ts")).Wait,
    edit: async () => (await import("./commands/edit.ts")).Edit,
    pause: async () => (await import("./commands/pause.ts")).Pause,
    resume: async () => (await import("./commands/resume.ts")).Resume,
    cancel: async () => (await import("./commands/cancel.ts")).Cancel,
    retry: async () => (await import("./commands/retry.ts")).Retry,
    approve: async () => (await import("./commands/approve.ts")).Approve,
    reject: async () => (await import("./commands/reject.ts")).Reject,
    rm: async () => (await import("./commands/rm.ts")).Rm,
    schedule: async () => (await import("./commands/schedule.ts")).Schedule,
    data: async () => (await import("./commands/data.ts")).Data,
    progress: async () => (await import("./commands/progress.ts")).Progress,
    inputs: async () => (await import("./commands/inputs.ts")).Inputs,
    checkpoint: async () => (await import("./commands/checkpoint.ts")).Checkpoint,
  },
  "Work inside a task": {
    attach: async () => (await import("./commands/attach.ts")).Attach,
    shell: async () => (await import("./commands/shell.ts")).Shell,
    exec: async () => (await import("./commands/exec.ts")).Exec,
    signal: async () => (await import("./commands/signal.ts")).Signal,
    forward: async () => (await import("./commands/forward.ts")).Forward,
  },
  Inspect: {
    ps: async () => (await import("./commands/ps.ts")).Ps,
    top: async () => (await import("./commands/top.ts")).Top,
    ls: async () => (await import("./commands/ls.ts")).Ls,
    show: async () => (await import("./commands/show.ts")).Show,
    why: async () => (await import("./commands/why.ts")).Why,
    logs: async () => (await import("./commands/logs.ts")).Logs,
    get: async () => (await import("./commands/get.ts")).Get,
    events: async () => (await import("./commands/events.ts")).Events,
    validate: async () => (await import("./commands/validate.ts")).Validate,
    schema: async () => (await import("./commands/schema.ts")).Schema,
    version: async () => (await import("./commands/version.ts")).Version,
  },
  Connect: {
    login: async () => (await import("./commands/login.ts")).Login,
    context: async () => (await import("./commands/context.ts")).Context,
    whoami: async () => (await import("./commands/whoami.ts")).Whoami,
    mcp: async () => (await import("./commands/mcp.ts")).Mcp,
  },
  "Manage the cluster": {
    node: async () => (await import("./commands/node.ts")).Node,
    add: async () => (await import("./commands/add.ts")).Add,
    upgrade: async () => (await import("./commands/upgrade.ts")).Upgrade,
    uninstall: async () => (await import("./commands/uninstall.ts")).Uninstall,
    service: async () => (await import("./commands/service.ts")).Service,
    web: async () => (await import("./commands/web.ts")).Web,
    dev: async () => (await import("./commands/dev.ts")).Dev,
    token: async () => (await import("./commands/token.ts")).Token,
    apply: async () => (await import("./commands/apply.ts")).Apply,
    secret: async () => (await import("./commands/secret.ts")).Secret,
    pool: async () => (await import("./commands/pool.ts")).Pool,
    notify: async () => (await import("./commands/notify.ts")).Notify,
    plugin: async () => (await import("./commands/plugin.ts")).Plugin,
    worker: async () => (await import("./commands/worker.ts")).Worker,
    cordon: async () => (await import("./commands/cordon.ts")).Cordon,
    uncordon: async () => (await import("./commands/uncordon.ts")).Uncordon,
    recover: async () => (await import("./commands/recover.ts")).Recover,
    drain: async () => (await import("./commands/drain.ts")).Drain,
    doctor: async () => (await import("./commands/doctor.ts")).Doctor,
    config: async () => (await import("./commands/config.ts")).Config,
    backup: async () => (await import("./commands/backup.ts")).Backup,
    restore: async () => (await import("./commands/restore.ts")).Restore,
    export: async () => (await import("./commands/export.ts")).Export,
    import: async () => (await import("./commands/import.ts")).Import,
    completion: async () => (await import("./commands/completion.ts")).Completion,
  },
};

export const commands: CommandLoaders = Object.fromEntries(
  Object.values(commandGroups).flatMap((group) => Object.entries(group)),
);

/** Subcommands that have their own flags and help, under ids such as `schedule next`. */
export const subcommands: CommandLoaders = Object.fromEntries(
  Object.entries({ schedule: scheduleCommands, data: dataCommands }).flatMap(([id, loaders]) =>
    Object.entries(loaders).map(([name, load]) => [`${id} ${name}`, load]),
  ),
);
