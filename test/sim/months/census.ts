/**
 * Counts what the product holds in memory, without hooks in its source. The inspector shows the
 * variables of each closure and module, and the private fields of each class.
 */
import { Session } from "node:inspector";

/** Sizes by name. */
export type Sizes = Map<string, number>;

const sourceUrl = new URL("../../../src/", import.meta.url).href;
/** A linked list would otherwise get a name for each link. */
const namePartsMax = 5;
/** Functions that reach nothing new. To skip them makes later counts much faster. */
const barren = new WeakSet<object>();
/** By file, the one function through which its module's variables are read. */
const moduleReaders = new Map<string, object>();

/**
 * The number of entries in every Map, Set, array and object that `roots` reach through code in
 * `src/`. A name is a function and the path from its variable, such as `createTokens.tokens`. All
 * that is inside that collection counts for `createTokens.tokens[]`. The local variables of a
 * suspended async function and the entries of a WeakMap cannot be reached.
 */
export function countEntries(roots: readonly object[]): Sizes {
  const inspector = openInspector();
  const sizes: Sizes = new Map();
  const seen = new Set<unknown>();
  const queue = [];

  function reach(value: unknown, name: string, isInside: boolean): void {
    if (Object(value) !== value || seen.has(value) || barren.has(value)) return;
    seen.add(value);
    queue.push({ value, name, isInside });
  }

  function count(value: object, name: string, isInside: boolean): void {
    const add = (size: number) => sizes.set(name, (sizes.get(name) ?? 0) + size);
    // The length of a typed array doubles only now and then, so count the cells that were used.
    if (ArrayBuffer.isView(value))
      return void add(Array.from(value).filter((cell) => cell > 0).length);
    if (value instanceof Map || value instanceof Set || Array.isArray(value)) {
      add(Array.isArray(value) ? value.length : value.size);
      const inside = isInside ? name : `${name}[]`;
      for (const entry of value.entries()) for (const part of entry) reach(part, inside, true);
      return;
    }
    const fields = inspector.fieldsOf(value);
    add(fields.length);
    const isLast = isInside || name.split(".").length >= namePartsMax;
    for (const [key, field] of fields) reach(field, isLast ? name : `${name}.${key}`, isLast);
  }

  for (const root of roots) reach(root, "root", false);
  for (const { value, name, isInside } of queue) {
    if (typeof value !== "function") count(value, name, isInside);
    else for (const [path, variable] of inspector.variablesOf(value)) reach(variable, path, false);
  }
  inspector.close();
  return sizes;
}

/** A session with this process answers before `post` returns. */
function openInspector() {
  const session = new Session();
  session.connect();
  function post(method: string, parameters = {}) {
    let answer;
    session.post(method, parameters, (error, result) => (answer = { error, result }));
    if (answer.error) throw answer.error;
    return answer.result;
  }

  const files = new Map<string, string>();
  session.on("Debugger.scriptParsed", ({ params: { scriptId, url } }) => {
    if (url.startsWith(sourceUrl)) files.set(scriptId, url.slice(sourceUrl.length));
  });
  post("Debugger.enable");
  post("Debugger.disable");

  // Values pass between this code and the inspector through the box.
  const box = { value: undefined };
  globalThis.censusBox = box;
  const { objectId } = post("Runtime.evaluate", { expression: "censusBox" }).result;
  delete globalThis.censusBox;
  const onBox = (functionDeclaration: string, ...values) =>
    post("Runtime.callFunctionOn", { objectId, functionDeclaration, arguments: values }).result;

  function describe(value: object) {
    box.value = value;
    const remote = onBox("function () { return this.value; }");
    return post("Runtime.getProperties", { objectId: remote.objectId, ownProperties: true });
  }

  function fetch(remote) {
    onBox("function (value) { this.value = value; }", { objectId: remote.objectId });
    return box.value;
  }

  return {
    /** Calls no getter. */
    fieldsOf(value: object) {
      const own = Object.entries(Object.getOwnPropertyDescriptors(value));
      const fields = own.map(([key, field]) => [key, field.value ?? field.get]);
      if ([null, Object.prototype].includes(Object.getPrototypeOf(value))) return fields;
      const hidden = (describe(value).privateProperties ?? []).filter(
        (each) => each.value?.objectId,
      );
      return [...fields, ...hidden.map((each) => [each.name, fetch(each.value)])];
    },
    /** None if the function is not from `src/`, so that the simulated machine does not count. */
    *variablesOf(closure: object) {
      const { internalProperties = [] } = describe(closure);
      const internal = (name: string) =>
        internalProperties.find((each) => each.name === name)?.value;
      const file = files.get(internal("[[FunctionLocation]]")?.value.scriptId);
      if (file === undefined) return void barren.add(closure);
      const scopes = Array.from(fetch(internal("[[Scopes]]")));
      const isTopLevel = scopes[0].description === "Module";
      if (isTopLevel && !moduleReaders.has(file)) moduleReaders.set(file, closure);
      if (isTopLevel && moduleReaders.get(file) !== closure) return void barren.add(closure);
      for (const { description, object } of scopes) {
        if (description === "Global") continue;
        const scope = /\((\w+)\)/.exec(description)?.[1] ?? file.replace(/\.ts$/, "");
        for (const [key, value] of Object.entries(object)) yield [`${scope}.${key}`, value];
      }
    },
    close: () => session.disconnect(),
  };
}
