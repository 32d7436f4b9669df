import type { DataFile } from "../../core/data/manifest.ts";
import type { DataSetView } from "../../core/data/view.ts";
import { apiOf, noTimeout } from "../api/call.ts";
import type { LongCall } from "../api/long-calls.ts";
import type { Observer } from "../api/observer.ts";
import type { Http } from "../http.ts";
import type { GetDataOptions, SavedData } from "./get.ts";
import type { ImportDataOptions } from "./import.ts";
import type { PutDataOptions, StoredData } from "./put.ts";

/** A `reference` is `NAME` or `NAME@VERSION`. @see docs/javascript.md#data-sets */
export interface DataRequests {
  /** Stores a file or a directory as the next version, unless it equals the newest. */
  putData(name: string, path: string, options?: PutDataOptions): Promise<StoredData>;
  /** Like `putData`, with the results of a task that has ended. */
  importData(name: string, task: string, options?: ImportDataOptions): Promise<StoredData>;
  /** Each has only its newest version. */
  dataSets(): Promise<readonly DataSetView[]>;
  /** With all its versions, or with the one that is named. */
  dataSet(reference: string): Promise<DataSetView>;
  /** The files and empty directories of a version, sorted by path. */
  dataFiles(reference: string, options?: Observer): Promise<Iterable<DataFile>>;
  /** Saves the files of a version in a directory, which may have some of them already. */
  getData(reference: string, directory: string, options?: GetDataOptions): Promise<SavedData>;
  /** Removes one version, or all of them. @throws DATA_IN_USE */
  removeData(
    reference: string,
  ): Promise<{ readonly name: string; readonly removed: readonly number[] }>;
  /** With accounts, lets everybody read the data set, or makes it private again. */
  shareData(name: string, shared?: boolean): Promise<DataSetView>;
}

/** The transfers are loaded on first use, because every command creates a client. */
export function dataRequests(plain: Http, run: LongCall): DataRequests {
  const api = apiOf(plain);
  return {
    putData: (name, path, given = {}) =>
      run(given, async (http, options) => {
        const { putData } = await import("./put.ts");
        return putData(http, name, path, options);
      }),
    importData: (name, task, given = {}) =>
      run(given, async (http, options) => {
        const { importData } = await import("./import.ts");
        return importData(http, name, task, options);
      }),
    dataSets: () => api("GET /data/"),
    dataSet: (name) => api("GET /data/:name", { name }),
    dataFiles: (reference, given = {}) =>
      run(given, async (http, options) => {
        const { fetchVersion, filesOf } = await import("./fetch-version.ts");
        return filesOf((await fetchVersion(http, reference, options)).manifest);
      }),
    getData: (reference, directory, given = {}) =>
      run(given, async (http, options) => {
        const { getData } = await import("./get.ts");
        return getData(http, reference, directory, options);
      }),
    removeData: (name) => api("DELETE /data/:name", { name }, undefined, noTimeout),
    shareData: (name, shared = true) => api("PATCH /data/:name", { name }, { shared }),
  };
}
