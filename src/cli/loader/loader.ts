import type { CodeCache } from "./code-cache.ts";
import type { Image } from "./image.ts";

const { Script } = process.getBuiltinModule("node:vm");

interface LoaderDeps {
  readonly image: Image;
  readonly cache: CodeCache;
  /** The name under which the cache keeps the modules of this run. */
  readonly command: string;
  readonly url: (id: string) => string;
  /** Loads a bundle that is not in the image. */
  readonly importFile: (id: string) => Promise<unknown>;
}

export interface Loader {
  load(id: string): unknown;
  /** Adds to the cache what this run missed in it. */
  save(): void;
}

/** scripts/cli-image.ts wraps each CommonJS module in such a function. */
type Wrapper = (module: object, exports: object, require: Loader["load"], host: object) => void;

/** A larger module is cached apart, so that one use of it does not slow a command for good. */
const joinedLengthMax = 50_000;

export function createLoader({ image, cache, command, url, importFile }: LoaderDeps): Loader {
  const modules = new Map<string, { exports: unknown }>();
  const host = { url, importFile, load: async (id: string) => load(id) };
  const common = openScript(cache, command);
  const scripts = [common];

  function fromImage(id: string): Wrapper | undefined {
    const source = image.source(id);
    if (source === undefined) return undefined;
    if (source.length <= joinedLengthMax) return common.add(id, source);
    const own = openScript(cache, id.replaceAll("/", "_"));
    scripts.push(own);
    return own.find(id) ?? own.add(id, source);
  }

  function load(id: string): unknown {
    if (id.startsWith("node:")) return process.getBuiltinModule(id);
    const known = modules.get(id);
    if (known !== undefined) return known.exports;
    const run = common.find(id) ?? fromImage(id);
    // An optional package, such as a native addon.
    if (run === undefined) return process.getBuiltinModule("module").createRequire(url(""))(id);
    const module = { exports: {} };
    modules.set(id, module);
    try {
      run.call(module.exports, module, module.exports, load, host);
    } catch (error) {
      modules.delete(id);
      throw error;
    }
    return module.exports;
  }

  return {
    load,
    save() {
      for (const script of scripts) script.save();
    },
  };
}

/**
 * The modules that earlier runs used, joined into one script, which loads twice as fast as many.
 * One run adds a module's source, and the next one adds its compiled code.
 */
function openScript(cache: CodeCache, name: string) {
  const { ids = [], source = "", compiled = [], code } = cache.read(name) ?? {};
  const script = new Script(`[${source}]`, { filename: `blanket:${name}`, cachedData: code });
  const wrappers = script.runInThisContext() as readonly Wrapper[];
  const used = new Set(script.cachedDataRejected ? [] : compiled);
  const usedBefore = used.size;
  const added = new Map<string, string>();
  return {
    find(id: string): Wrapper | undefined {
      const index = ids.indexOf(id);
      if (index >= 0) used.add(index);
      return wrappers[index];
    },
    add(id: string, text: string): Wrapper {
      added.set(id, `${text},`);
      return new Script(text, { filename: id }).runInThisContext() as Wrapper;
    },
    save(): void {
      if (added.size > 0) {
        const joined = source + [...added.values()].join("");
        cache.write(name, { ids: [...ids, ...added.keys()], source: joined, compiled: [] });
      } else if (used.size > usedBefore) {
        cache.write(name, { ids, source, compiled: [...used], code: script.createCachedData() });
      }
    },
  };
}
