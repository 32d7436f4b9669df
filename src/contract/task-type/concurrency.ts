import Type, { type Static } from "typebox";

import { didYouMean } from "../../core/did-you-mean.ts";
import { quoted } from "../../core/input/text.ts";
import { limits } from "../../core/limits.ts";
import {
  describeBadPoolName,
  isPoolLimit,
  isPoolName,
  limitAdvice,
  parseRate,
  type PoolRule,
  rateAdvice,
} from "../../core/spec/pool-rule.ts";
import type { TaskType } from "../../core/task-type/task-type.ts";

type Note = (key: string, message: string) => void;

/** Ranges are checked by `readConcurrency`, whose messages have the value and an example. */
export const concurrencySchema = Type.Object(
  {
    limit: Type.Optional(
      Type.Number({
        description: `The tasks that may run at once in the whole cluster, from 1 to ${limits.poolLimitMax}.`,
      }),
    ),
    rate: Type.Optional(
      Type.String({ description: 'The starts allowed in any period, such as "10/m".' }),
    ),
    pool: Type.Optional(
      Type.String({
        description: "Types with the same pool share its limit and rate. Default: the type's name.",
      }),
    ),
    per: Type.Optional(
      Type.String({ description: "Apply the limit and the rate to each value of this variable." }),
    ),
  },
  { additionalProperties: false, description: "Limits on the type's tasks across all nodes." },
);

export function readConcurrency(
  { limit, rate: rateText, per, pool }: Static<typeof concurrencySchema>,
  defaultPool: string,
  note: Note,
): PoolRule {
  const refuse = (key: string, problem: string) =>
    note(`concurrency.${key}`, `concurrency.${key} ${problem}`);
  const rate = parseRate(rateText ?? "");
  if ((limit ?? rateText) === undefined) {
    note("concurrency", 'concurrency limits nothing: add limit = 2 or rate = "10/m".');
  }
  if (limit !== undefined && !isPoolLimit(limit))
    refuse("limit", `is ${String(limit)}: ${limitAdvice}.`);
  if (rateText !== undefined && !rate) refuse("rate", `is ${quoted(rateText)}: ${rateAdvice}.`);
  checkNames(pool, per, refuse);
  return {
    pool: pool ?? defaultPool,
    ...(limit !== undefined && { limit }),
    ...(rate && { rate }),
    ...(per !== undefined && { per }),
  };
}

function checkNames(pool: string | undefined, per: string | undefined, refuse: Note): void {
  if (pool !== undefined && !isPoolName(pool)) refuse("pool", describeBadPoolName(pool));
  if (per !== undefined && !/^[A-Za-z_]\w{0,127}$/.test(per)) {
    refuse("per", `is ${quoted(per)}: use the name of a variable, such as "CUSTOMER".`);
  }
}

type Declarations = Pick<TaskType, "variables" | "secrets" | "isStrict">;

/** Refuses a `per` whose value would be the same for all tasks. */
export function checkPer({ per }: PoolRule, type: Declarations, note: Note): void {
  if (per === undefined || type.variables.some(({ name }) => name === per)) return;
  const refuse = (problem: string) => note("concurrency.per", `concurrency.per is ${problem}.`);
  const names = type.variables.map(({ name }) => name);
  const meant = per.startsWith("BLANKET_") ? undefined : didYouMean(per, names);
  if (type.secrets.includes(per)) refuse(`the secret ${per}: use a variable that tasks set`);
  else if (meant !== undefined) {
    refuse(`${per}, but the variable is ${meant}: use that, or declare ${per} too`);
  } else if (type.isStrict && !per.startsWith("BLANKET_")) {
    refuse(`${per}, which no task can set: declare it in [[environment.required]]`);
  }
}
