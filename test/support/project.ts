import { execFile, type ChildProcess } from "node:child_process";
import { mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { expect } from "vitest";

import { cacheDirectory } from "../../src/cli/loader/code-cache.ts";
import { type Ended, launcher } from "./cli.ts";
import { tempDirectory } from "./temp-directory.ts";

type Contents = Readonly<Record<string, string | Uint8Array>>;

/** A user's directory with these files, in which the CLI runs with a hash cache of its own. */
export async function createProject(url: string, files: Contents = {}) {
  const home = await tempDirectory();
  const cwd = join(home, "project");
  const env: NodeJS.ProcessEnv = { ...process.env, BLANKET_URL: url, XDG_CACHE_HOME: home };
  // Compiling the CLI again would cost more than most commands.
  const compiled = cacheDirectory(process.env);
  mkdirSync(join(home, "blanket"), { mode: 0o700 });
  if (compiled) symlinkSync(compiled, join(home, "blanket/compiled"));
  const at = (path: string) => join(cwd, path);

  function write(contents: Contents, mode = 0o644): void {
    for (const [path, content] of Object.entries(contents)) {
      mkdirSync(dirname(at(path)), { recursive: true });
      writeFileSync(at(path), content, { mode });
    }
  }

  /** `words` is split at spaces, and `command` follows it as one argument. */
  function start(words: string, command?: string): { child: ChildProcess; ended: Promise<Ended> } {
    const args = [...words.split(" "), ...(command === undefined ? [] : ["--", command])];
    const { promise: ended, resolve } = Promise.withResolvers<Ended>();
    const child = execFile(launcher, args, { cwd, env }, (_error, out, err) =>
      resolve({ code: child.exitCode, out, err }),
    );
    child.stdin?.end();
    return { child, ended };
  }

  mkdirSync(cwd);
  write(files);
  return {
    env,
    at,
    write,
    start,
    read: (path: string) => readFileSync(at(path), "utf8"),
    modeOf: (path: string) => (statSync(at(path)).mode & 0o777).toString(8),
    /** Runs a command that must succeed. */
    async blanket(words: string, command?: string): Promise<Ended> {
      const ended = await start(words, command).ended;
      expect(ended.code, ended.err).toBe(0);
      return ended;
    },
  };
}
