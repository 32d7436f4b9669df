// The options of qsub(1), in TORQUE and OpenPBS, and in Grid Engine.

import { quoted } from "../input/text.ts";
import {
  type Amount,
  dropped,
  each,
  InvalidOption,
  invalidValue,
  type Meaning,
  nothing,
  type Option,
  passed,
  readArray,
  readBytes,
  readClockTime,
  readCount,
  readDirectory,
  type Reader,
  readVariables,
  refusals,
  refused,
  type Request,
} from "./option.ts";

interface Rule {
  readonly values: number;
  readonly read: Reader;
  /** The value is a list of `NAME=VALUE`, and each entry counts as an option. */
  readonly isList?: true;
}

type Rules = Readonly<Record<string, Rule>>;

function all(names: string, values: number, read: Reader): Rules {
  return each(names, { values, read });
}

function listOf(readers: Readonly<Record<string, Reader>>): Rule {
  function read(entry: string, text: string): Meaning {
    const [, name = "", value = ""] = /^([^=]*)=?(.*)$/s.exec(entry) ?? [];
    const reader = Object.hasOwn(readers, name) ? readers[name] : undefined;
    return (reader ?? passed)(value, text);
  }
  return { values: 1, read, isList: true };
}

const time: Reader = (value) => ({ request: { seconds: readClockTime(value) } });
const cpus: Reader = (value) => ({ request: { cpus: { count: readCount(value), per: "node" } } });
/** Some sites have a bare `gpu`, or `gpu=true`. */
const gpus: Reader = (value) => {
  const count = /^(?:true)?$/i.test(value) ? 1 : readCount(value);
  return { request: { gpus: { count, per: "node" } } };
};

function memory(per: Amount["per"]): Reader {
  return (value) => ({ request: { memory: { count: readBytes(value, 1), per } } });
}

const common: Rules = {
  ...all("-N", 1, (name) => ({ request: { name } })),
  ...all("-t", 1, (value) => ({ request: readArray(value) })),
  ...all("-v", 1, readVariables),
  // PBS takes a list of PATH@HOST.
  ...all("-S", 1, (value) => ({ request: { shell: value.replace(/[@,].*/, "") } })),
  ...all("-q", 1, (_value, text) => ({ ofSite: text, passedAs: "queue" })),
  ...all("-A", 1, (_value, text) => ({ ofSite: text, passedAs: "account" })),
  ...all("-a", 1, () => refusals.begin),
  ...all("-h", 0, () => refusals.hold),
  ...all("-V", 0, nothing),
  ...all("-m -M -p -P", 1, passed),
  ...all("-o -e -j -r -c", 1, dropped),
};

const partsOfChunk: Readonly<Record<string, Reader>> = {
  ...each("ppn ncpus", cpus),
  ...each("gpu gpus ngpus", gpus),
  mem: memory("node"),
  mpiprocs: (value) => ({ request: { variables: { PBS_NP: String(readCount(value)) } } }),
};

/** `2:ppn=4:gpus=1` in TORQUE, and `2:ncpus=4:mem=8gb` in OpenPBS. Of `A+B`, only A is read. */
function chunks(base: Request): Reader {
  return (value) => {
    const kinds = value.split("+").map((kind) => kind.split(":"));
    const nodes = kinds.reduce((sum, [first = ""]) => sum + (/^\d+$/.test(first) ? +first : 1), 0);
    const others: string[] = [];
    let request: Request = { ...base, nodes };
    for (const part of kinds[0]?.filter((one) => !/^\d+$/.test(one)) ?? []) {
      const [name = "", amount = ""] = part.split("=");
      if (Object.hasOwn(partsOfChunk, name))
        request = { ...request, ...partsOfChunk[name]?.(amount, part).request };
      else if (/^\w[\w.-]*$/.test(name)) others.push(part);
      else throw invalidValue(part, "a number or a resource");
    }
    return { request, ...(others.length > 0 && passed("", `-l ${others.join(":")}`)) };
  };
}

const pbsRules: Rules = {
  ...common,
  ...all("-J", 1, (value) => ({ request: readArray(value) })),
  "-l": listOf({
    walltime: time,
    nodes: chunks({}),
    select: chunks({ variables: { PBS_NP: "1" } }),
    procs: (value) => ({ request: { tasks: { count: readCount(value), per: "job" } } }),
    ncpus: cpus,
    ...each("gpu gpus ngpus", gpus),
    mem: memory("job"),
    pmem: memory("cpu"),
  }),
  "-W": listOf({
    depend: () => refusals.dependency,
    max_run_subjobs: (value) => ({ request: { maxParallel: readCount(value) } }),
    ...each("stagein stageout", () => refused("copies files; pass -f or --get, and remove it")),
    ...each("block interactive umask", dropped),
  }),
  ...all("-d -w", 1, readDirectory),
  ...all("-F", 1, () => refused("passes arguments; write them after the script, and remove it")),
  ...all("-I", 0, () => refusals.interactive),
  ...all("-n", 0, passed),
  ...all("-k -R -u -b", 1, dropped),
  ...all("-f -X -z", 0, dropped),
};

/** Each site names its parallel environments. These words mean that the slots are on one host. */
const oneHost = /smp|(?:o|open)mp(?!i)|thread|shared|shm|serial|local|multicore|single|pe_slots/i;

function readSlots(value: string): Meaning {
  const [name = "", slots = ""] = value.split(" ");
  // Of `MIN-MAX`, the least will do.
  const count = readCount(/^-?(\d+)(?:-\d*)?$/.exec(slots)?.[1] ?? slots);
  const request: Request = oneHost.test(name)
    ? { cpus: { count, per: "node" } }
    : { tasks: { count, per: "job" } };
  return { request, passedAs: "words" };
}

const gridEngineRules: Rules = {
  ...common,
  ...all("-tc", 1, (value) => ({ request: { maxParallel: readCount(value) } })),
  ...all("-pe", 2, readSlots),
  "-l": listOf({
    h_rt: time,
    ...each("gpu gpus ngpus gpu_card", gpus),
    // A site enforces only some of these, so its driver keeps the name.
    ...each("mem mf mem_free m_mem_free h_vmem h_rss h_data virtual_free vf", (value, text) => ({
      ...memory("cpu")(value, text),
      passedAs: "words",
    })),
  }),
  ...all("-cwd", 0, nothing),
  ...all("-wd", 1, readDirectory),
  ...all("-hold_jid -hold_jid_ad", 1, () => refusals.dependency),
  ...all("-dl", 1, () => refusals.deadline),
  ...all("-i", 1, () => refusals.input),
  ...all("-ac -ar -binding -js -R -w", 1, passed),
  ...all("-b -ckpt -masterq -now -shell -sync", 1, dropped),
  ...all("-hard -soft -notify -terse", 0, dropped),
};

/** The options in the words of one line. @throws InvalidOption */
export function readPbsLine(words: readonly string[]): readonly Option[] {
  // A value may follow its letter directly, as in `-lnodes=1`.
  return readLine(pbsRules, words, (word) => [word.slice(0, 2), word.slice(2)].filter(Boolean));
}

/** The options in the words of one line. @throws InvalidOption */
export function readGridEngineLine(words: readonly string[]): readonly Option[] {
  return readLine(gridEngineRules, words, (word) => [word]);
}

function readLine(
  rules: Rules,
  [word, ...later]: readonly string[],
  split: (word: string) => readonly string[],
): readonly Option[] {
  if (word === undefined) return [];
  const [name = "", ...rest] = [...split(word), ...later];
  const rule = Object.hasOwn(rules, name) ? rules[name] : undefined;
  if (rule === undefined) throw new InvalidOption(`has ${quoted(word)}, which is not an option`);
  const values = rest.splice(0, rule.values);
  if (values.length < rule.values) throw new InvalidOption(`lacks the value of ${name}`);
  // A list may have a space after each comma.
  while (rule.isList && values[0]?.endsWith(",") && rest.length > 0) values[0] += rest.shift();
  const lists = rule.isList ? entriesOf(values.join()).map((entry) => [entry]) : [values];
  const options = lists.map((own) => {
    const value = own.join(" ");
    const words = [name, ...own];
    // Each `-v` adds its variables.
    const key = rule.isList ? `${name} ${value.replace(/=.*/s, "")}` : name === "-v" ? value : name;
    return { key, words, value, ...rule.read(value, words.join(" ")) };
  });
  return [...options, ...readLine(rules, rest, split)];
}

/** A dependency has commas of its own, as in `depend=afterok:1,afterany:2`. */
function entriesOf(list: string): readonly string[] {
  return list.split(/,(?!(?:after|before)\w*:)/).filter(Boolean);
}
