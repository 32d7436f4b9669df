/** Goal: a retry finds the files that a step reads, and tells them from those that it writes. */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { pathsIn, staleFiles } from "../../../src/core/group/named-files.ts";

const variables = { SCRIPT: "fit.py", LINE: "sh go.sh" };

test.for([
  ["sh ./fit.sh&&cat<in.csv", ["fit.sh", "in.csv"], []],
  ['python "$SCRIPT" --config=c.yaml ${OTHER:-d.yaml}', ["fit.py", "c.yaml", "d.yaml"], []],
  ["{{ .LINE | raw }} 'my data.csv' data/*.fq", ["go.sh", "my data.csv", "data/*.fq"], []],
  ["cd sub; python -m pkg.fit; make", ["sub/pkg/fit.py", "Makefile"], []],
  ["/proj/bin/fit /etc/passwd; expr 2 * 3", ["bin/fit"], ["/etc/passwd", "etc/passwd", "*"]],
  ["fit -o a --output=b 2>>c | tee -a d; cat d", ["fit"], ["a", "b", "c", "d"]],
])("the paths in %s", ([command, named, others]) => {
  const paths = pathsIn(command, variables, "/proj/");
  expect(paths).toEqual(expect.arrayContaining(named));
  expect(paths.filter((path) => others.includes(path))).toEqual([]);
});

test("a script is found after any text, and every path is relative", async () => {
  const text = fc.string({ unit: fc.constantFrom(..."ab/. $'\"{}<>|;*\n".split("")) });
  await fc.assert(
    fc.property(text, (before) => {
      const paths = pathsIn(`${before}\nsh fit.sh`, variables, "/proj");
      expect(paths).toContain("fit.sh");
      expect(paths.filter((path) => path === "" || path.startsWith("/"))).toEqual([]);
    }),
  );
});

const run = (stamps, ends = {}) => ({ attempt: 1, used: [], stamps, ends });
const rewritten = run({ model: "1" }, { model: "2" });

test.for([
  ["an unchanged file", run({ in: "1" }), { in: "1" }, undefined, []],
  ["an edited file", run({ in: "1" }), { in: "2" }, undefined, ["in"]],
  ["an unreadable file", run({ in: "?" }), { in: "?" }, undefined, ["in"]],
  ["files that have gone", run({ in: "1", "a.sh": "1" }), {}, undefined, ["a.sh"]],
  ["a change during the first run", rewritten, { model: "2" }, undefined, ["model"]],
  ["a change during only the last run", rewritten, { model: "2" }, run({ model: "1" }), ["model"]],
  ["a change during both runs", rewritten, { model: "3" }, rewritten, []],
  ["a file that the earlier run made", rewritten, { model: "2" }, run({}), []],
  [
    "a script edited in each run",
    run({ "a.py": "1" }, { "a.py": "2" }),
    { "a.py": "2" },
    run({}),
    ["a.py"],
  ],
])("the stale files after %s", ([, last, now, earlier, stale]) => {
  expect(staleFiles(last, now, earlier)).toEqual(stale);
});
