import { createHash } from "node:crypto";
import { readdirSync } from "node:fs";
import { chmod, lchown, lstat, lutimes, mkdir, open } from "node:fs/promises";
import { dirname, join } from "node:path";

import { BlanketError, errnoOf, orUndefined } from "../../core/errors.ts";
import type { ShellDirectories } from "../../ports/shell-directories.ts";
import { diskFault } from "./fault.ts";
import { removeForeign, type TaskOwner } from "./other-user.ts";
import { removeTree } from "./remove-tree.ts";

interface ShellDirectoriesOptions {
  readonly dataDirectory: string;
  readonly nodeId: string;
  /** The user that runs tasks, if it is not this process's. */
  readonly taskOwner?: TaskOwner | undefined;
  /** Keeps other users from guessing the path of a task's sockets, and taking it first. */
  readonly secret?: string | undefined;
}

/**
 * A socket's path has at most 107 bytes, and tmux resolves links. The data directory and TMPDIR may
 * be too long, or on a file system without sockets. tmux itself uses /tmp.
 */
const socketsParent = "/tmp";

/** screen refuses any other mode. */
const ownerOnly = 0o700;

/**
 * zsh reads this first. It gives way to the user's own files, and changes the history at the first
 * prompt if those have chosen another.
 */
const zshenv = `_blanket_history=$ZDOTDIR/zsh_history
unset ZDOTDIR
[[ -o interactive ]] && HISTFILE=$_blanket_history
[[ -r ~/.zshenv ]] && source ~/.zshenv
_blanket_use_history() {
  precmd_functions=("\${(@)precmd_functions:#_blanket_use_history}")
  [[ -z $HISTFILE || $HISTFILE = $_blanket_history ]] || fc -p $_blanket_history $HISTSIZE $SAVEHIST
}
precmd_functions+=(_blanket_use_history)
`;

export function createShellDirectories(options: ShellDirectoriesOptions): ShellDirectories {
  const { dataDirectory, nodeId, taskOwner, secret = "" } = options;
  const userId = taskOwner?.userId ?? process.geteuid?.();
  const prefix = `blanket-${digestOf(`${nodeId} ${dataDirectory}${secret}`, 8)}-`;
  return {
    socketsOf: (key) => join(socketsParent, prefix + digestOf(secret + key, 12)),
    historyOf(owner, account) {
      // A new task user could not use the files of the old one.
      const name = `${owner.replaceAll(/\W/g, "_").slice(0, 32)}_${digestOf(`${account ?? userId} ${owner}`, 12)}`;
      return join(dataDirectory, "history", name);
    },
    async make({ sockets, history }, account) {
      const owner = account ?? taskOwner;
      if (sockets !== undefined) await makeSockets(sockets, owner).catch(faultAt(sockets));
      if (history !== undefined) await makeHistory(history, owner).catch(faultAt(history));
    },
    listSockets: () =>
      (orUndefined(() => readdirSync(socketsParent)) ?? [])
        .filter((name) => name.startsWith(prefix))
        .map((name) => join(socketsParent, name)),
    // The owner can replace the directory itself at any time.
    removeSockets: taskOwner ? (path) => removeForeign(Buffer.from(path)) : removeTree,
  };
}

function digestOf(text: string, digits: number): string {
  return createHash("sha256").update(text).digest("hex").slice(0, digits);
}

function faultAt(path: string): (error: unknown) => never {
  return (error) => {
    throw diskFault(error, path);
  };
}

async function makeSockets(path: string, owner: TaskOwner | undefined): Promise<void> {
  if (await isCreated(mkdir(path, ownerOnly))) return handOver(path, owner);
  const found = await lstat(path);
  if (!found.isDirectory() || found.uid !== (owner?.userId ?? process.geteuid?.())) {
    const message = `${path} is not a directory of the user that runs tasks; remove it.`;
    throw new BlanketError("STREAM_REFUSED", message, { path });
  }
  // Cleaners of /tmp remove what looks unused, and tmux would then use the shared server.
  await lutimes(path, new Date(), new Date());
}

/** No task can replace the directory, and an exclusive write follows no link inside it. */
async function makeHistory(path: string, owner: TaskOwner | undefined): Promise<void> {
  await mkdir(path, { recursive: true, mode: ownerOnly });
  await isCreated(writeZshenv(join(path, ".zshenv"), owner));
  await handOver(path, owner);
  if (owner !== undefined) await chmod(dirname(path), 0o711);
}

/** Uses the descriptor, because a task can put another file at the path meanwhile. */
async function writeZshenv(path: string, owner: TaskOwner | undefined): Promise<void> {
  const file = await open(path, "wx");
  try {
    await file.writeFile(zshenv);
    if (owner !== undefined) await file.chown(owner.userId, owner.groupId);
  } finally {
    await file.close();
  }
}

async function handOver(path: string, owner: TaskOwner | undefined): Promise<void> {
  if (owner !== undefined) await lchown(path, owner.userId, owner.groupId);
}

async function isCreated(creation: Promise<unknown>): Promise<boolean> {
  try {
    await creation;
    return true;
  } catch (error) {
    if (errnoOf(error) === "EEXIST") return false;
    throw error;
  }
}
