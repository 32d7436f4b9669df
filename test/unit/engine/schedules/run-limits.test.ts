import { expect, test } from "vitest";

import { mergePatch, parseSchedule } from "../../../../src/contract/rest/schedule.ts";
import { isLimitChosen, keptRuns } from "../../../../src/core/schedule/kept-runs.ts";
import { toDefinitionView } from "../../../../src/core/schedule/view.ts";
import { bodyOf, emptyForm, formOf, patchOf } from "../../../../src/web/pages/schedules/form.ts";

const runs = (length: number, fields: (id: number) => object) =>
  Array.from({ length }, (_, id) => ({ id, ...fields(id) }));

test("a crash loop is bounded, and does not push out the last success", () => {
  const { excess } = keptRuns(
    { keepRuns: 100 },
    runs(1_003, (id) => ({ isFailed: id < 1_002 })),
  );
  expect(excess).toEqual([1_000, 1_001]);
});

test("a schedule on many nodes keeps ten whole ticks", () => {
  const all = runs(240, (id) => ({ scheduledAt: -Math.floor(id / 20) }));
  const { lasting, excess } = keptRuns({ keepRuns: 100, nodes: "all" }, all);
  expect([lasting.size, excess.length]).toEqual([200, 40]);
});

function saved(body: object) {
  const { definition, task } = parseSchedule(body);
  return toDefinitionView({ ...definition, task: { ...task, files: [] } });
}

function typed(view, keepRuns: string) {
  const form = formOf("job", view);
  return saved(mergePatch(view, patchOf(form, { ...form, keepRuns })));
}

test("100 is a choice only if someone typed it", () => {
  const usual = saved(bodyOf({ ...emptyForm("UTC"), command: "true" }));
  const chosen = typed(usual, "100");
  expect([usual, chosen].map(isLimitChosen)).toEqual([false, true]);
  for (const view of [usual, chosen]) {
    expect(saved(view)).toEqual(view);
    expect(saved(bodyOf(formOf("copy", view)))).toEqual(view);
  }
  expect(typed(chosen, "")).toEqual(usual);
  expect(typed(chosen, "7")).toEqual({ ...usual, keepRuns: 7 });
});
