import { expect, test } from "vitest";

import { serveWith } from "../../support/odd-server.ts";

test("an archived task that was stored without the fields of groups gets them", async () => {
  const client = await serveWith((_request, reply) => reply.end(JSON.stringify([{ id: "0e" }])));
  const [task] = await client.archivedTasks({});
  expect(task).toMatchObject({ id: "0e", group: null, parent: null, after: [] });
});
