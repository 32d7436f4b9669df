// Changes to a host that can be taken back.

import * as fs from "node:fs";
import { dirname } from "node:path";

import { orUndefined } from "../../../core/errors.ts";
import { replaceFile } from "../../service/replace-file.ts";

export interface Owner {
  readonly userId: number;
  readonly groupId: number;
}

export interface Changes {
  /** Whether anything has been changed. */
  any(): boolean;
  /** Records how to take back a change. */
  made(undo: () => unknown): void;
  /** Records what to do after everything has been taken back. */
  finally(act: () => unknown): void;
  /** Makes the changes so far permanent. */
  keep(): void;
  /** Creates it with its parents, unless it exists. Taking that back deletes its contents. */
  directory(path: string, owner?: Owner, mode?: number): void;
  /** Writes it atomically, unless it has this text. */
  file(path: string, text: string, mode?: number, owner?: Owner): void;
  /** Deletes the file, if it exists. */
  remove(path: string): void;
  /** Points it there atomically. */
  link(path: string, target: string): void;
  /** Takes back all changes, the last one first. Returns the messages of those that failed. */
  undo(): Promise<readonly string[]>;
}

export function createChanges(): Changes {
  const undos: (() => unknown)[] = [];

  /** Other programs may use such a directory, so it is only removed if it is empty. */
  function parentOf(path: string): void {
    const parent = dirname(path);
    if (fs.existsSync(parent)) return;
    parentOf(parent);
    // Another machine that shares the home may have made it just now.
    fs.mkdirSync(parent, { recursive: true });
    undos.push(() => orUndefined(() => fs.rmdirSync(parent)));
  }

  function directory(path: string, owner?: Owner, mode?: number): void {
    if (fs.existsSync(path)) return;
    parentOf(path);
    fs.mkdirSync(path, { mode });
    undos.push(() => fs.rmSync(path, { recursive: true, force: true, maxRetries: 5 }));
    if (owner) fs.chownSync(path, owner.userId, owner.groupId);
  }

  function change(path: string, before: string | undefined, after: string, put: Put): void {
    if (before === after) return;
    parentOf(path);
    const replace = (content: string): void => replaceFile(path, (at) => put(content, at));
    replace(after);
    undos.push(() => (before === undefined ? fs.rmSync(path, { force: true }) : replace(before)));
  }

  return {
    any: () => undos.length > 0,
    made: (undo) => void undos.push(undo),
    finally: (act) => void undos.unshift(act),
    keep: () => void undos.splice(0),
    directory,
    file(path, text, mode = 0o644, owner) {
      const stats = fs.statSync(path, { throwIfNoEntry: false });
      const before = stats && fs.readFileSync(path, "utf8");
      change(stats ? fs.realpathSync(path) : path, before, text, (content, at) => {
        fs.writeFileSync(at, content, { mode: stats?.mode ?? mode, flag: "wx", flush: true });
        if (owner) fs.lchownSync(at, owner.userId, owner.groupId);
      });
    },
    remove(path) {
      if (!fs.statSync(path, { throwIfNoEntry: false })) return;
      const before = fs.readFileSync(path);
      fs.rmSync(path);
      undos.push(() => replaceFile(path, (at) => fs.writeFileSync(at, before, { flush: true })));
    },
    link: (path, target) =>
      change(
        path,
        orUndefined(() => fs.readlinkSync(path)),
        target,
        fs.symlinkSync,
      ),
    async undo() {
      const problems: string[] = [];
      for (const undo of undos.splice(0).toReversed()) {
        try {
          await undo();
        } catch (error) {
          problems.push((error as Error).message);
        }
      }
      return problems;
    },
  };
}

type Put = (content: string, path: string) => void;
