/**
 * Goal: the field `command` means what the same command means to `blanket run`, and a task's title
 * never describes another script than the one that runs.
 * Method: request bodies, parsed as the REST API does, for whole engines in virtual time.
 */
import { readFileSync } from "node:fs";

import { expect, test } from "vitest";

import { parseSubmission } from "../../../../src/contract/rest/submission.ts";
import { commandToCopy } from "../../../../src/core/group/command/fill-command.ts";
import { commandText } from "../../../../src/present/task-name.ts";
import { startGroupCluster } from "../../../support/group-cluster.ts";

const matrix = { matrix: { LR: [0.1, 0.01] } };

async function start() {
  const cluster = await startGroupCluster(["rabbit"], { tags: ["unix", "bash"] });
  await cluster.apply("bash_task", readFileSync("task-types/bash_task.toml", "utf8"));
  async function submit(body, files = []) {
    const submission = { ...parseSubmission({ type: "bash_task", ...body }), files };
    return (await cluster.at((control) => control.submit(submission, "test"))).task;
  }
  return { ...cluster, submit };
}

test("placeholders are filled in for a matrix, a range and a table, and the title keeps them", async () => {
  const { submit, upload } = await start();
  const table = [await upload("rows.csv", "src,Train acc\na.txt,0.5\nb.txt,0.7\n")];
  for (const [command, array, script, files] of [
    ["echo lr={LR}", matrix, 'echo lr="$LR"'],
    ["echo $(({} * 2))", { range: "1-2" }, "echo $((${BLANKET_ITEM} * 2))"],
    ["cp {src} {Train acc}", { each: "rows.csv" }, 'cp "$src" "$Train_acc"', table],
  ]) {
    const { defaultEnv } = await submit({ command, array }, files);
    expect(defaultEnv).toEqual({ DEFAULT_COMMAND: script, BLANKET_COMMAND: command });
    expect(commandText("bash_task", defaultEnv)).toBe(command);
    expect(commandToCopy(defaultEnv, true)).toBe(command);
  }
  const single = await submit({ command: ["find", "{}", "a b"] });
  expect(single.defaultEnv).toEqual({ DEFAULT_COMMAND: "find '{}' 'a b'" });
});

test("a command that would silently mean something else is refused, with its field", async () => {
  const { submit, upload } = await start();
  for (const [body, field] of [
    [{ command: "echo {lr}", array: matrix }, "command"],
    [{ command: "echo $lr", array: matrix }, "command"],
    [{ command: "make", array: matrix, cwd: "/srv/{LR}" }, "cwd"],
    [{ command: "make", array: matrix, outputs: ["{}.png"] }, "outputs"],
    [{ environment: { DEFAULT_COMMAND: "echo {LR}" }, array: matrix }, "array"],
    [{ command: "a", environment: { DEFAULT_COMMAND: "b" } }, "command"],
    [{ command: "a", type: "other" }, "command"],
    [{ command: ["#!/bin/sh", "a"] }, "command"],
    [{ command: [" "] }, "command"],
    [{ command: "echo {\0LR}", array: matrix }, "command"],
  ]) {
    await expect(submit(body)).rejects.toMatchObject({ code: "FIELD_INVALID", details: { field } });
  }
  // A column's number does not show that the first row is a header.
  const headless = [await upload("rows.csv", "otter,badger\nrabbit,heron\n")];
  await expect(
    submit({ command: "cp {1} {2}", array: { each: "rows.csv" } }, headless),
  ).rejects.toMatchObject({ code: "FIELD_INVALID" });
});

test("a member's copy starts from the typed command, and runs the member's script", async () => {
  const { submit, members, ended } = await start();
  const group = await submit({ command: "echo --lr {LR} {#} --epochs 10", array: matrix });
  await ended(group);
  const [member] = await members(group);
  const { DEFAULT_COMMAND, BLANKET_COMMAND, ...environment } = member.defaultEnv;
  const command = commandToCopy(member.defaultEnv, false);
  expect(command).toBe(BLANKET_COMMAND);
  const copy = await submit({ command: command.replace("10", "99"), environment });
  expect(copy.defaultEnv["DEFAULT_COMMAND"]).toBe(DEFAULT_COMMAND.replace("10", "99"));
  expect(commandText("bash_task", copy.defaultEnv)).toBe("echo --lr {LR} {#} --epochs 99");
});

test.each([
  { DEFAULT_COMMAND: 'echo "$LR"', BLANKET_COMMAND: "echo {LR}" },
  { DEFAULT_COMMAND: '# blanket run: echo {LR}\necho "$LR"' },
])("an edit of the script in %j changes the title too", async (environment) => {
  const { submit, at } = await start();
  const task = await submit({ environment, tags: ["nowhere"] });
  const edit = (changes) => at((control) => control.edit(task.id, { environment: changes }));
  expect(commandText("bash_task", task.defaultEnv)).toBe("echo {LR}");
  await expect(edit({ BLANKET_COMMAND: "echo 2" })).rejects.toMatchObject({
    code: "FIELD_INVALID",
  });
  const edited = await edit({ DEFAULT_COMMAND: `${environment.DEFAULT_COMMAND} 2` });
  expect(edited.defaultEnv).toEqual({ DEFAULT_COMMAND: 'echo "$LR" 2' });
});

test("an edit of a member or a retry of its array refuses a placeholder that would stay text", async () => {
  const { submit, at, members, ended, retryWith, until } = await start();
  const group = await submit({ command: "echo {LR}", array: matrix, tags: ["nowhere"] });
  const member = await until("a member exists", async () => (await members(group))[0]);
  const edit = { environment: { DEFAULT_COMMAND: "echo {LR} 2" } };
  const refusal = { code: "FIELD_INVALID", details: { name: "DEFAULT_COMMAND" } };
  await expect(at((control) => control.edit(member.id, edit))).rejects.toMatchObject(refusal);
  await at((control) => control.cancel(group.id));
  await ended(group);
  await expect(retryWith(group, { edit })).rejects.toMatchObject(refusal);
  const retried = await retryWith(group, {
    edit: { environment: { DEFAULT_COMMAND: "echo $LR" } },
  });
  expect(retried.defaultEnv).toEqual({ DEFAULT_COMMAND: "echo $LR" });
});
