import {
  assertAnyUploadAllowed,
  assertInputAllowed,
  assertTagsKept,
  assertTypeAllowed,
  inputRulesOf,
} from "../../core/access/restriction.ts";
import type { EventView } from "../../core/events/event.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { TaskFilter } from "../../core/task/filter.ts";
import type { EventItem } from "../../ports/control/events.ts";
import type { RestrictedControl, RestrictionControl } from "../../ports/control/restricted.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import type { Replica } from "../replica/replica.ts";
import type { Lookup } from "../replication/lookup.ts";
import { fetchInputRules, type InputRulesDeps } from "./input-rules.ts";

interface RestrictedApiDeps extends InputRulesDeps {
  readonly replica: Replica;
  readonly lookup: Lookup;
  readonly presenter: TaskPresenter;
}

interface Restriction {
  readonly deps: RestrictedApiDeps;
  /** The unrestricted API. */
  readonly api: RestrictedControl;
  readonly types: readonly string[];
  /** Recent uploads as `TYPES/SHA256`, with the types of the token that sent them. Oldest first. */
  readonly uploaded: Set<string>;
}

/** Wraps the API for tokens that are restricted to some task types. */
export function createRestrictedApi(
  deps: RestrictedApiDeps,
  api: RestrictedControl,
): RestrictionControl {
  const uploaded = new Set<string>();
  return {
    restrictedTo(types) {
      const restriction = { deps, api, types, uploaded };
      return { ...reading(restriction), ...changing(restriction), ...uploading(restriction) };
    },
  };
}

type Reading = "list" | "count" | "archived" | "find" | "events" | "types" | "type" | "nodes";

function reading(restriction: Restriction): Pick<RestrictedControl, Reading> {
  const { deps, api, types } = restriction;
  const narrowed = (filter: TaskFilter): TaskFilter => ({
    ...filter,
    types: filter.types?.filter((type) => types.includes(type)) ?? types,
  });
  return {
    list: (filter, page) => api.list(narrowed(filter), page),
    count: (filter) => api.count(narrowed(filter)),
    archived: (filter, page, signal) => api.archived(narrowed(filter), page, signal),
    find: async (idOrPrefix) => deps.presenter.show(await deps.lookup.record(idOrPrefix, types)),
    events: async (...request) => visibleEvents(restriction, await api.events(...request)),
    types: async () => (await api.types()).filter(({ name }) => types.includes(name)),
    async type(name) {
      assertTypeAllowed(types, name);
      return api.type(name);
    },
    async nodes() {
      return (await api.nodes()).map((node) => ({
        ...node,
        types: Object.fromEntries(
          Object.entries(node.types).filter(([name]) => types.includes(name)),
        ),
      }));
    },
  };
}

/** While only hidden events occur, the reader gets an `idle` item this often as a heartbeat. */
const idleMs = 15_000;

async function* visibleEvents(
  restriction: Restriction,
  items: AsyncIterable<EventItem>,
): AsyncGenerator<EventItem> {
  const { clock } = restriction.deps.ports;
  let sentAt = clock.monotonic();
  for await (const item of items) {
    const isShown = item.kind === "idle" || isVisible(restriction, item.event);
    if (!isShown && clock.monotonic() < sentAt + idleMs) continue;
    sentAt = clock.monotonic();
    yield isShown ? item : { kind: "idle", position: item.position };
  }
}

function isVisible({ deps, types }: Restriction, event: EventView): boolean {
  if (!("id" in event)) return true;
  const type = "type" in event ? event.type : deps.replica.rows.get(event.id as TaskId)?.type;
  return type !== undefined && types.includes(type);
}

function changing({
  deps,
  api,
  types,
}: Restriction): Pick<RestrictedControl, "submit" | "edit" | "retry"> {
  return {
    async submit(submission, submittedBy) {
      assertTypeAllowed(types, submission.type);
      assertInputAllowed(await fetchInputRules(deps, submission.type), submission);
      return api.submit(submission, submittedBy);
    },
    async edit(idOrPrefix, edit, revisions) {
      const { id, decided } = await deps.lookup.record(idOrPrefix, types);
      const rules = await fetchInputRules(deps, decided.spec.type);
      assertInputAllowed(rules, edit);
      if (edit.tags !== undefined) assertTagsKept(rules, edit.tags);
      return api.edit(id, edit, revisions);
    },
    async retry(idOrPrefix, ...rest) {
      // The copy is this token's submission, even if another caller submitted the original.
      const { id, decided } = await deps.lookup.record(idOrPrefix, types);
      assertInputAllowed(await fetchInputRules(deps, decided.spec.type), decided.spec);
      return api.retry(id, ...rest);
    },
  };
}

/**
 * Knowing a hash must neither confirm nor grant another task's upload. So a token finds only the
 * content that tasks of its types have, or that was recently uploaded for those types.
 */
function uploading(restriction: Restriction): Pick<RestrictedControl, "upload" | "findUploads"> {
  const { deps, api, types, uploaded } = restriction;
  const keyOf = (sha256: string) => `${types.join()}/${sha256}`;
  return {
    async upload(chunks) {
      await assertMayUpload(restriction);
      const blob = await api.upload(chunks);
      uploaded.delete(keyOf(blob.sha256));
      uploaded.add(keyOf(blob.sha256));
      const [oldest] = uploaded.size > limits.restrictedUploadsMax ? uploaded : [];
      if (oldest !== undefined) uploaded.delete(oldest);
      return blob;
    },
    async findUploads(hashes) {
      const hidden = new Set(hashes.filter((sha256) => !uploaded.has(keyOf(sha256))));
      if (hidden.size > 0) for (const sha256 of blobsOf(deps.replica, types)) hidden.delete(sha256);
      return api.findUploads(hashes.filter((sha256) => !hidden.has(sha256)));
    },
  };
}

async function assertMayUpload({ deps, api, types }: Restriction): Promise<void> {
  const local = types.flatMap((name) => deps.ports.types.lookup(name) ?? []);
  const entries = local.length === types.length ? local : await api.types();
  assertAnyUploadAllowed(
    entries
      .filter(({ name, problems }) => types.includes(name) && problems.length === 0)
      .map(({ name, document }) => inputRulesOf(name, document ?? {})),
  );
}

function* blobsOf({ rows }: Replica, types: readonly string[]): Generator<string> {
  for (const bucket of rows.buckets()) {
    for (const { blobs, type } of rows.bucket(bucket)) {
      if (blobs.length > 0 && types.includes(type)) yield* blobs;
    }
  }
}
