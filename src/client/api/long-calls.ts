import { BlanketError } from "../../core/errors.ts";
import type { Http } from "../http.ts";
import type { Observer, TransferProgress } from "./observer.ts";

/** Runs a call of many requests. It rejects with the signal's reason if that aborts. */
export type LongCall = <O extends Observer, T>(
  options: O,
  act: (http: Http, options: O & { readonly signal: AbortSignal }) => Promise<T>,
) => Promise<T>;

export function createLongCalls(http: Http): { readonly run: LongCall; close(): void } {
  const pending = new Set<(reason: unknown) => void>();
  return {
    async run(options, act) {
      const { signal: given, onProgress: report } = options;
      const own = new AbortController();
      // This adds no listener to the caller's signal.
      const signal = given ? AbortSignal.any([given, own.signal]) : own.signal;
      process.getBuiltinModule("node:events").setMaxListeners(0, signal);
      let failure: unknown;
      function stop(reason: unknown): void {
        failure ??= reason;
        own.abort();
      }
      // Inside a transfer, the caller's error would look like a broken connection.
      function onProgress(progress: TransferProgress): void {
        try {
          report?.(progress);
        } catch (error) {
          stop(error);
        }
      }
      pending.add(stop);
      try {
        signal.throwIfAborted();
        return await act(withSignal(http, signal), {
          ...options,
          signal,
          onProgress: report && onProgress,
        });
      } catch (error) {
        // Other requests of the call may still be open.
        stop(given?.aborted ? given.reason : error);
        throw failure;
      } finally {
        pending.delete(stop);
      }
    },
    close() {
      for (const stop of pending)
        stop(new BlanketError("NODE_UNREACHABLE", "the client was closed during the call."));
      http.close();
    },
  };
}

function withSignal(http: Http, signal: AbortSignal): Http {
  return {
    ...http,
    get url() {
      return http.url;
    },
    open: (request) => http.open({ ...request, signal }),
    text: (request) => http.text({ ...request, signal }),
    json: (request) => http.json({ ...request, signal }),
  };
}
