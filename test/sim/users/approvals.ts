import { openQuestions } from "../../../src/core/group/approval.ts";
import type { TaskRecord } from "../../../src/core/record/record.ts";
import { isUnreadable, lacksQuorum } from "../judge/copies.ts";
import { stepsOf } from "../workflows.ts";
import type { World } from "../world.ts";
import type { Client } from "./client.ts";

/**
 * Users answer the questions that some node has, often through several nodes at once and at odds.
 * They go on after the faults, because no run ends without its answers.
 */
export function answerQuestions(world: World, client: Client): void {
  const { chance, machines, timeline } = world;
  for (const [id, run] of chance.pick(machines).disk().rows("task")) {
    if (run.decided.value.phase !== "OPEN" || run.forced || run.removed) continue;
    for (const { step } of openQuestions(run.decided.spec)) {
      // The cluster would never be without an open request.
      if (world.isCalm && (lacksQuorum(world, id) || isUnreadable(world, id))) continue;
      const users = world.isCalm ? 1 : chance.below(4);
      for (let left = users; left > 0; left -= 1) answer(world, client, run, step);
    }
  }
  timeline.after(chance.float() * (world.isCalm ? 1_000 : 4_000), () =>
    answerQuestions(world, client),
  );
}

function answer(world: World, client: Client, run: TaskRecord, number: number): void {
  const { chance, judge, machines, trace } = world;
  const { type, member, environment } = run.decided.spec;
  const { name } = stepsOf(type)[number];
  const by = `answer-${chance.below(1e12)}`;
  const isApproved = chance.holds(0.75);
  // The step of a nested run also has a path in the run around it.
  const isByPath = member?.step !== undefined && chance.holds(0.5);
  const id = isByPath ? member.group : run.id;
  const step = isByPath ? `${member.step}/${name}` : name;
  judge.groups.answerSent(by, { order: environment["ORDER"], step: name, isApproved });
  client.ask(
    chance.pick(machines),
    [isApproved ? "approve" : "reject", id],
    (control) => control.answer(id, { step, isApproved, by }),
    (task, question) => {
      trace.count(question.machine.name, `step ${isApproved ? "approved" : "rejected"}`, () => by);
      judge.marked(question.machine, task, by);
      judge.told(question, task);
    },
  );
}
