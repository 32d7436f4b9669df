import { BlanketError } from "../../core/errors.ts";
import { encodedName } from "../../core/file-name.ts";
import type { LogLoss } from "../../core/log/loss.ts";
import type { LogFinding } from "../../core/log/search.ts";
import type { ArchiveQuery } from "../../core/task/results.ts";
import { requestOf } from "../api/call.ts";
import { type Answer, type Body, endpoint } from "../api/endpoint.ts";
import type { Http } from "../http.ts";
import { statedLosses } from "../log.ts";
import { checkExclude } from "./exclude.ts";
import { type InputRequests, inputRequests } from "./inputs.ts";
import { findInLog, type SearchOptions } from "./search-log.ts";

/** All files of a task as a tar.gz. */
export interface FetchedArchive {
  /** Iteration throws if the node cannot read the files. */
  readonly bytes: AsyncIterable<Uint8Array>;
  /** Approximate uncompressed size, if the node reports it. */
  readonly tarBytes: number | undefined;
}

export interface FetchedFile extends AsyncIterable<Uint8Array> {
  readonly sizeBytes: number;
  /** The output that the file lacks, if it is a log. */
  readonly losses: readonly LogLoss[];
  /** Downloads the same version from `offset`. @throws TASK_CHANGED if the file has changed */
  rest(offset: number): Promise<AsyncIterable<Uint8Array>>;
}

export interface FetchedDirectory {
  readonly entries: Answer<"GET /results/:id">;
  /** The directory has more entries than a node lists. */
  readonly isCut: boolean;
}

export type ArchiveOptions = ArchiveQuery & { readonly item?: number | undefined };

export type ReadRoute = "POST /results/archives" | "POST /results/logs";

/** `item` is the index of an item, if the task is a pack. */
export interface ResultRequests extends InputRequests {
  archive(id: string, attempt?: number, part?: ArchiveOptions): Promise<FetchedArchive>;
  /**
   * Streams one file from a task's directory, or with `outputs` from its stored outputs. Returns
   * undefined if `path` is a directory.
   */
  resultFile(
    id: string,
    path: string,
    attempt?: number,
    outputs?: boolean,
    item?: number,
  ): Promise<FetchedFile | undefined>;
  /** Lists a directory of a task. An empty `path` is the top one. @throws FILE_UNKNOWN */
  resultDirectory(
    id: string,
    path: string,
    attempt?: number,
    outputs?: boolean,
    item?: number,
  ): Promise<FetchedDirectory>;
  /** The lines of a task's log that contain literal text, and the parts that are missing. */
  searchLog(id: string, text: string, options?: SearchOptions): AsyncGenerator<LogFinding>;
  /** The small results of many tasks, as one line of JSON for each. */
  readMany<K extends ReadRoute>(
    route: K,
    body: Body<K>,
    signal?: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array>>;
}

/** To continue a tarball or a stored output, the node reads its beginning again. */
const packedBytesPerMs = 10_000;

function timeoutFrom(offset: number) {
  return offset > 0 && { timeoutMs: 60_000 + Math.ceil(offset / packedBytesPerMs) };
}

export function resultRequests(http: Http): ResultRequests {
  return {
    ...inputRequests(http),
    async resultFile(id, path, attempt, outputs, item) {
      const request = resultEndpoint(id, path, attempt, outputs, item);
      const answer = await http.open(request);
      const { etag = "", "content-length": length, "content-disposition": isFile } = answer.headers;
      // A listing is JSON, but so are some files. Only files have a disposition.
      if (isFile === undefined) return void answer.destroy();
      const rest = (offset: number) =>
        http.open({
          ...request,
          ...timeoutFrom(offset),
          headers: { range: `bytes=${offset}-`, "if-match": etag },
        });
      return Object.assign(answer, {
        sizeBytes: Number(length),
        losses: statedLosses(answer),
        rest,
      });
    },
    async resultDirectory(id, path, attempt, outputs, item) {
      const answer = await http.open(resultEndpoint(id, path, attempt, outputs, item));
      if (answer.headers["content-disposition"] !== undefined) {
        answer.destroy();
        throw new BlanketError("FILE_UNKNOWN", `${path} is a file; pass a directory.`);
      }
      const entries = JSON.parse(Buffer.concat(await answer.toArray()).toString());
      return { entries, isCut: "x-blanket-cut" in answer.headers };
    },
    searchLog: (id, text, options) => findInLog(http, id, text, options),
    readMany: (route: ReadRoute, body: Body<ReadRoute>, signal?: AbortSignal) =>
      http.open(requestOf(route, {}, body, { signal, isRepeatable: true })),
    async archive(id, attempt, options = {}) {
      const { offset = 0 } = options;
      checkExclude(options.exclude);
      const part = { ...partQuery(options), ...filterQuery(options) };
      const request = endpoint("GET /task/:id/archive.tar.gz", { id, attempt, ...part });
      const bytes = await http.open({ ...request, ...timeoutFrom(offset) });
      return { bytes, tarBytes: Number(bytes.headers["x-blanket-tar-bytes"]) || undefined };
    },
  };
}

/** Leaves out the defaults. */
function partQuery({ changed, outputs, item, have = [], offset = 0 }: ArchiveOptions) {
  return {
    ...(changed && { changed }),
    ...(outputs && { outputs }),
    ...(item !== undefined && { item }),
    ...(have.length > 0 && { have }),
    ...(offset > 0 && { offset }),
  };
}

function filterQuery({ exclude = [], environments = true }: ArchiveOptions) {
  return { ...(exclude.length > 0 && { exclude }), ...(!environments && { environments }) };
}

function resultEndpoint(
  id: string,
  path: string,
  attempt: number | undefined,
  outputs = false,
  item?: number,
) {
  const encoded = path.split("/").map(encodedName).join("/");
  return endpoint("GET /results/:id/*", {
    id,
    "*": encoded,
    attempt,
    item,
    ...(outputs && { outputs }),
  });
}
