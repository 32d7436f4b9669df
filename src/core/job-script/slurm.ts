// The options of sbatch(1).

import { didYouMean } from "../did-you-mean.ts";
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
  readCount,
  readDirectory,
  type Reader,
  readVariables,
  refusals,
  refused,
  secondsOf,
} from "./option.ts";

function counting(name: "cpus" | "tasks", per: Amount["per"]): Reader {
  return (value) => ({ request: { [name]: { count: readCount(value), per } } });
}

/** 0 is all of a node's memory, so it sets no limit. */
function memory(per: Amount["per"]): Reader {
  return (value, word) => {
    const count = readBytes(value, 2 ** 20);
    return count === 0 ? passed(value, word) : { request: { memory: { count, per } } };
  };
}

/** `[TYPE:]COUNT`. Each site has its own names for the types. */
function gpus(per: Amount["per"]): Reader {
  return (value) => {
    const parts = value.split(",").map((part) => /^(?:([^:]+):)?([^:]*)$/.exec(part) ?? []);
    const count = parts.reduce((sum, [, , number = value]) => sum + readCount(number), 0);
    const types = parts.flatMap(([, type]) => type ?? []);
    const ofSite = `the GPU type ${types.join(", ")} (see --gpu-model)`;
    return {
      request: { gpus: { count, per } },
      ...(types.length > 0 && { ofSite, passedAs: "words" }),
    };
  };
}

function isGpu(entry: string): boolean {
  return /^gpu(?:[:=]|$)/i.test(entry);
}

/** `gpu`, `gpu:2`, `gpu:a100` or `gpu:a100:2`, among other resources. */
function readGres(value: string, word: string): Meaning {
  const entries = value.split(",").map((entry) => entry.replace(/^gres[:/]/, ""));
  const cards = entries.filter(isGpu).map((entry) => {
    const rest = entry.slice("gpu:".length);
    if (rest === "") return "1";
    const isTypeAlone = /^[\w.-]+$/.test(rest) && /\D/.test(rest);
    return isTypeAlone ? `${rest}:1` : rest;
  });
  const others = entries.filter((entry) => !isGpu(entry) && entry !== "none");
  if (others.some((entry) => /^(?:shard|mps)\b/.test(entry)))
    return { ...passed(value, word), ...refused("shares a GPU; pass --gpus 0.25", "gpus") };
  const ofCards = cards.length > 0 ? gpus("node")(cards.join(), word) : {};
  if (others.length === 0) return ofCards;
  const ofSite = [ofCards.ofSite ?? [], `--gres=${others.join()}`].flat().join(", ");
  return { ...ofCards, ofSite, passedAs: "words" };
}

/** Slurm rounds up to whole minutes. */
function readTime(value: string): Meaning {
  if (/^(?:-1|infinite|unlimited)$/i.test(value)) return { request: { seconds: 0 } };
  if (!/^(?:\d+-)?\d+(?::\d+){0,2}$/.test(value))
    throw invalidValue(value, "a time such as 90, 24:00:00 or 2-00:00:00");
  const parts = value.split(/[-:]/);
  const firstUnit = value.includes("-") ? 0 : parts.length === 3 ? 1 : 2;
  const seconds = secondsOf(parts, [86_400, 3_600, 60, 1].slice(firstUnit));
  return { request: { seconds: Math.ceil(seconds / 60) * 60 } };
}

function readExport(value: string, word: string): Meaning {
  if (/^(?:none|nil)$/i.test(value)) return dropped(value, word);
  const list = value.split(",").filter((entry) => !/^all$/i.test(entry));
  return list.length === 0 ? {} : readVariables(list.join());
}

const withValue: Readonly<Record<string, Reader>> = {
  "job-name": (name) => ({ request: { name } }),
  time: readTime,
  array: (value) => ({ request: readArray(value) }),
  export: readExport,
  // Of `MIN-MAX`, the least will do.
  nodes: (value) => ({ request: { nodes: readCount(value.replace(/-\d+$/, "")) } }),
  ntasks: counting("tasks", "job"),
  ...each("ntasks-per-node tasks-per-node", counting("tasks", "node")),
  "cpus-per-task": counting("cpus", "task"),
  "cpus-per-gpu": counting("cpus", "gpu"),
  mincpus: counting("cpus", "node"),
  mem: memory("node"),
  "mem-per-cpu": memory("cpu"),
  "mem-per-gpu": memory("gpu"),
  gres: readGres,
  gpus: gpus("job"),
  ...each("gpus-per-node gpus-per-socket", gpus("node")),
  "gpus-per-task": gpus("task"),
  partition: (_value, word) => ({ ofSite: word, passedAs: "queue" }),
  account: (_value, word) => ({ ofSite: word, passedAs: "account" }),
  ...each("chdir workdir", readDirectory),
  dependency: () => refusals.dependency,
  begin: () => refusals.begin,
  deadline: () => refusals.deadline,
  input: () => refusals.input,
  "tres-per-task": (value, word) => ({
    ...passed(value, word),
    ...refused("asks for resources; write --gres and --cpus-per-task in its place"),
  }),
  ...each("container container-image", () =>
    refused("asks for a container; pass --image", "image"),
  ),
  "export-file": () => refused("reads variables; pass --env-file, and remove the line"),
  ...each("wrap uid gid", () => refused("changes what runs, or as whom; remove the line")),
  ...each("output error open-mode cluster clusters", dropped),
  ...each(
    `acctg-freq batch bb bbf cluster-constraint comment constraint container-id core-spec
    cores-per-socket cpu-freq delay-boot distribution exclude extra extra-node-info gpu-bind
    gpu-freq gres-flags hint kill-on-invalid-dep licenses mail-type mail-user mcs-label mem-bind
    network nodefile nodelist ntasks-per-core ntasks-per-gpu ntasks-per-socket power prefer priority
    profile qos reservation segment signal sockets-per-node switches thread-spec threads-per-core
    time-min tmp tres-bind wait-all-nodes wckey`,
    passed,
  ),
};

/** Some of these may have a value after `=`. */
const switches: Readonly<Record<string, Reader>> = {
  hold: () => refusals.hold,
  "test-only": () => refused("submits nothing; pass --dry-run, and remove the line"),
  ...each("no-requeue ignore-pbs parsable quiet verbose", nothing),
  ...each("requeue wait", dropped),
  ...each(
    `contiguous exclusive get-user-env nice no-kill oom-kill-step overcommit oversubscribe propagate
    reboot resv-ports share spread-job stepmgr use-min-nodes`,
    passed,
  ),
};

const names = Object.keys({ ...withValue, ...switches });

const shortNames: ReadonlyMap<string, string> = new Map(
  `a:array A:account b:begin B:extra-node-info c:cpus-per-task C:constraint d:dependency D:chdir
  e:error F:nodefile G:gpus H:hold i:input J:job-name k:no-kill L:licenses m:distribution
  M:clusters n:ntasks N:nodes o:output O:overcommit p:partition q:qos Q:quiet s:oversubscribe
  S:core-spec t:time v:verbose w:nodelist W:wait x:exclude`
    .split(/\s+/)
    .map((pair) => [pair.slice(0, 1), pair.slice(2)]),
);

/** The options in the words of one line. @throws InvalidOption */
export function readSlurmLine(words: readonly string[]): readonly Option[] {
  const [word, ...rest] = words;
  if (word === undefined) return [];
  if (/^(?:hetjob|packjob)$/.test(word))
    throw new InvalidOption("starts a second part of the job; write the parts as separate tasks");
  const { name, attached } = splitWord(word);
  const takesNext = attached === undefined && Object.hasOwn(withValue, name);
  const value = takesNext ? rest.shift() : attached;
  if (takesNext && value === undefined) throw new InvalidOption(`lacks the value of ${word}`);
  const whole = value === undefined ? `--${name}` : `--${name}=${value}`;
  const reader = names.includes(name) ? (withValue[name] ?? switches[name]) : undefined;
  const meaning = reader?.(value ?? "", whole) ?? unknown(name);
  return [{ key: name, words: [whole], value: value ?? "", ...meaning }, ...readSlurmLine(rest)];
}

/** As getopt_long(3), which accepts any unique beginning of a name. */
function splitWord(word: string): { name: string; attached: string | undefined } {
  const short = shortNames.get(/^-(\w)/.exec(word)?.[1] ?? "");
  if (short !== undefined) return { name: short, attached: word.slice(2) || undefined };
  const [, given, attached] = /^--([a-z][\w-]*)(?:=(.*))?$/is.exec(word) ?? [];
  if (given === undefined)
    throw new InvalidOption(`has ${quoted(word)}, which is not an option such as --time=10`);
  const longer = names.filter((name) => name.startsWith(given));
  if (longer.length <= 1 || longer.includes(given))
    return { name: longer.length === 1 ? (longer[0] ?? given) : given, attached };
  throw new InvalidOption(`has --${given}, which could be --${longer.join(" or --")}`);
}

/** It may be a mistyped request, or come from a plug-in of the site. */
function unknown(name: string): Meaning {
  const meant = didYouMean(name, names);
  const advice = meant === undefined ? "remove the line" : `write --${meant}`;
  return { passedAs: "words", ...refused(`is not an option of sbatch; ${advice}`) };
}
