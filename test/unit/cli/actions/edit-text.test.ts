/**
 * Goal: of a task that was edited as text only what was changed is sent: neither what its type adds
 * nor values that were masked.
 * Method: texts as an editor leaves them.
 */
import { describe, expect, it } from "vitest";

import { changesIn, editableText } from "../../../../src/cli/actions/edit-text.ts";
import { shownTask } from "../../../support/shown.ts";

const task = shownTask({
  defaultEnv: { A: "1", B: "2", TOKEN: "***" },
  expires: "2026-11-24T10:00:00.000Z",
});
const text = editableText(task);

function changed(from: string | RegExp, to: string) {
  const edited = text.replace(from, to);
  expect(edited).not.toBe(text);
  return changesIn(edited, task);
}

describe("an edited text", () => {
  it("that is as it was changes nothing", () => {
    expect(changesIn(text, task)).toBeUndefined();
    expect(changesIn(JSON.stringify(JSON.parse(text.replaceAll(/^#.*$/gm, ""))), task)).toBe(
      undefined,
    );
  });

  it("changes the fields and variables that it changes", () => {
    expect(changed('"A": "1"', '"A": "one", "C": "3"')).toEqual({
      environment: { A: "one", C: "3" },
    });
    expect(changed(/\n *"B": "2",/, "")).toEqual({ environment: { B: null } });
    expect(changed('"priority": 0', '"priority": 7')).toEqual({ priority: 7 });
    expect(changed(/"expires": "[^"]+"/, '"expires": null')).toEqual({ expires: null });
    expect(changed('"onLost"', '"onLots"')).toEqual({ onLots: "hold" });
  });

  it("that is no JSON object is refused", () => {
    for (const broken of ["", "{", "[]", "null"]) {
      expect(() => changesIn(broken, task)).toThrow(/JSON/);
    }
  });
});
