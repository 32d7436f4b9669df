/** Entry point. Runs start.ts from the image: see "How the CLI starts" in docs/architecture.md. */
import { cacheDirectory, createCodeCache } from "./loader/code-cache.ts";
import { openImage } from "./loader/image.ts";
import { createLoader } from "./loader/loader.ts";
import type * as Start from "./start.ts";

const argv = process.argv.slice(2);
const image = openImage(`${import.meta.dirname}/modules.image`);
const directory = cacheDirectory(process.env);
const build = `${image.hash}-${process.version}-${process.platform}-${process.arch}`;
const loader = createLoader({
  image,
  command: /^[a-z]{1,20}$/.exec(argv[0] ?? "")?.[0] ?? "other",
  // Without the cache, a stack trace names each module.
  cache: createCodeCache(process.env["DEBUG"] ? undefined : directory, build),
  url,
  importFile,
});

function url(id: string): string {
  const { pathToFileURL } = process.getBuiltinModule("node:url");
  return pathToFileURL(`${import.meta.dirname}/../../${id}`).href;
}

async function importFile(id: string): Promise<unknown> {
  if (directory) process.getBuiltinModule("node:module").enableCompileCache(directory);
  // From now on, use the same error class as the other bundles, so that `instanceof` works.
  const errors = "dist/core/errors.js";
  Object.assign(loader.load(errors) as object, await import(url(errors)));
  return import(url(id));
}

/**
 * `process.exit` waits for V8's compiler threads. If a thread has reached the heap's limit, it
 * waits for the main thread to collect garbage, and the process never ends (nodejs/node#54918). A
 * collection resumes that thread, and leaves room for the others.
 */
function unblockCompilers(): void {
  process.getBuiltinModule("node:v8").setFlagsFromString("--expose-gc");
  process.getBuiltinModule("node:vm").runInNewContext("gc()");
}

/** Node's own exit code for a program that awaits something which can no longer happen. */
const stalledExitCode = 13;
let isDone = false;

// V8 compiles a function at its first call, so only at the end does it have all that was needed.
process.once("exit", () => loader.save());
// After the save, because cached code is valid only for the flags that V8 had then.
process.once("exit", unblockCompilers);
process.once("beforeExit", () => {
  if (!isDone) process.exitCode ??= stalledExitCode;
  // When the event loop ends, Node stops those threads itself.
  process.off("exit", unblockCompilers);
});
void (loader.load("dist/cli/start.js") as typeof Start).start(argv).then(() => (isDone = true));
