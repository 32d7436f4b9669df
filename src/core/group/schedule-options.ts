import { chooseDriver } from "../driver/choice.ts";
import { unknownOption } from "../spec/check-driver.ts";
import type { TaskType, TypeProblem } from "../task-type/task-type.ts";

/** The parser accepts these, so that a type that is already stored stays valid. */
export function scheduleOptionProblems(type: TaskType): readonly TypeProblem[] {
  if (type.schedules === undefined) return [];
  const commands = type.steps?.flatMap(({ work }) => (work.kind === "inline" ? work.type : []));
  return type.schedules.flatMap(({ definition: { task } }, index) => {
    const message = (commands ?? [type])
      .map((each) => unknownOption(chooseDriver(each, task), task.driverOptions))
      .find(Boolean);
    return message === undefined ? [] : { key: `schedule[${index}].driver_options`, message };
  });
}
