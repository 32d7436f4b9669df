import type { ComponentChildren } from "preact";

import { BlanketError, errorKinds } from "../../core/errors.ts";
import { messageOf } from "../api/request.ts";
import type { Query } from "../api/use-query.ts";
import { Icon, type IconName } from "./icon.tsx";
import { NodeText } from "./node-text.tsx";

interface EmptyProps {
  readonly icon: IconName;
  readonly title: string;
  /** What to do next. */
  readonly children?: ComponentChildren;
}

export function Empty({ icon, title, children }: EmptyProps) {
  return (
    <div class="empty">
      <span class="empty-icon">
        <Icon name={icon} />
      </span>
      <p class="empty-title">{title}</p>
      {children}
    </div>
  );
}

export function Loading() {
  return (
    <div class="loading" role="status" aria-label="Loading">
      <span />
      <span />
      <span />
    </div>
  );
}

interface LoadedProps<T> {
  readonly query: Query<T>;
  readonly children: (data: T) => ComponentChildren;
}

/** Shows a query's result, or that it is loading or has failed. An outage keeps the last result. */
export function Loaded<T>({ query: { data, error, refresh }, children }: LoadedProps<T>) {
  const isMissing = error instanceof BlanketError && errorKinds[error.code] === "unknown";
  if (data !== undefined && !isMissing) return <>{children(data)}</>;
  if (error === undefined) return <Loading />;
  return (
    <Empty
      icon={isMissing ? "search" : "alert"}
      title={isMissing ? "Not found" : "Could not load this"}
    >
      <p role="alert">
        <NodeText text={messageOf(error)} />
      </p>
      {!isMissing && (
        <button type="button" class="button" onClick={refresh}>
          Try again
        </button>
      )}
    </Empty>
  );
}
