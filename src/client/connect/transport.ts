import { configuredUrl } from "../../config/configured-url.ts";
import { BlanketError } from "../../core/errors.ts";
import { authorizationFor, parseBaseUrl, splitAddresses } from "../base-url.ts";
import { createHttp, type Http } from "../http.ts";
import { proxyFor } from "../proxy.ts";
import type { Environment } from "./contexts.ts";
import { withFailover } from "./failover.ts";
import { caOf, resolveSettings } from "./settings.ts";

export interface ClientOptions {
  /**
   * Any node's address, or a comma-separated list: `http://HOST:PORT` or `ssh://USER@HOST`.
   * Credentials in it are sent if there is no token. Without it, the variables, the stored
   * contexts and the local node's configuration apply, as in the CLI.
   */
  readonly url?: string | URL | readonly string[] | undefined;
  /** The name of a context that `blanket login` has stored. */
  readonly context?: string | undefined;
  readonly token?: string | undefined;
  /** The URL of a forward proxy. */
  readonly proxy?: string | undefined;
  /** CA certificates (PEM) to trust instead of the defaults of the process. */
  readonly ca?: string | undefined;
  /** Called if a connection will depend on those defaults, so that a program can load them late. */
  readonly loadCas?: () => void;
  /**
   * The variables to read. By default, those of the process. If `url` stands alone, only the
   * credential of a task is read, and only for that task's node.
   */
  readonly environment?: Environment;
  /** Idle timeout, 30 s by default. It does not apply to requests that wait for a task. */
  readonly timeoutMs?: number;
  /** Called before the client waits and repeats a request that the node refused with 429. */
  readonly onRetry?: ((refusal: BlanketError) => void) | undefined;
  /** Called with other refusals, except of uploads. True repeats the request. */
  readonly recover?: ((refusal: BlanketError) => Promise<boolean>) | undefined;
  /**
   * Called with true when a stream into a task has been silent for 15 s and is kept open, and with
   * false when it goes on or a new one opens.
   */
  readonly onSilence?: ((isSilent: boolean) => void) | undefined;
}

/** @throws COMMAND_INVALID, CONFIG_INVALID */
export function createTransport(options: ClientOptions): Http {
  // A program without types would otherwise reach the cluster of its variables.
  if (typeof options !== "object" || options instanceof URL) {
    const message = 'pass the address as createClient({ url: "HOST:PORT" }).';
    throw new BlanketError("COMMAND_INVALID", message);
  }
  const isExplicit = options.url !== undefined && options.context === undefined;
  // oxlint-disable-next-line node/no-process-env -- For a program, this is the entry point.
  const variables = options.environment ?? process.env;
  const environment = isExplicit ? (options.environment ?? {}) : variables;
  const given = { ...options, url: options.url?.toString() };
  const settings = resolveSettings(given, environment, configuredUrl);
  const ca = options.ca ?? caOf(settings);
  const toNode = (address: string): Http => {
    const url = parseBaseUrl(address);
    const ofTask = settings.token === undefined ? submitterToken(url, variables) : undefined;
    const proxy = () => (ofTask === undefined ? proxyFor(new URL(url), environment) : undefined);
    const route = url.startsWith("ssh:")
      ? { ssh: environment["BLANKET_SSH"] || "ssh" }
      : { ca, proxy: options.proxy ?? proxy() };
    if ((url.startsWith("https:") && !ca) || route.proxy?.startsWith("https:")) options.loadCas?.();
    return createHttp({
      url,
      authorization: authorizationFor(address, settings.token ?? ofTask),
      ...route,
      task: environment["BLANKET_TASK_ID"],
      timeoutMs: options.timeoutMs ?? 30_000,
      onRetry: options.onRetry,
      recover: options.recover,
    });
  };
  const [first, ...others] = splitAddresses(settings.url);
  return others.length === 0 ? toNode(first) : withFailover([toNode(first), ...others.map(toNode)]);
}

/** Inside a task, the credential with its submitter's rights. It goes only to the task's node. */
function submitterToken(url: string, variables: Environment): string | undefined {
  const { BLANKET_SUBMITTER_URL: node, BLANKET_SUBMITTER_TOKEN: token } = variables;
  return token && node && parseBaseUrl(node) === url ? token : undefined;
}
