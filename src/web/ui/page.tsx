import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";

export interface Link {
  readonly label: string;
  readonly href: string;
}

interface PageProps {
  readonly title: string;
  /** The pages above this one. */
  readonly trail?: readonly Link[];
  /** Next to the title, such as a state. */
  readonly badge?: ComponentChildren;
  readonly subtitle?: ComponentChildren;
  readonly actions?: ComponentChildren;
  /** The page is as tall as the window, and a child with the class `grow` scrolls. */
  readonly isFull?: boolean;
  readonly children?: ComponentChildren;
}

export function Page({ title, trail = [], badge, subtitle, actions, isFull, children }: PageProps) {
  useEffect(() => void (document.title = `${title} · Blanket`), [title]);
  return (
    <div class={isFull ? "page full" : "page"}>
      <div class="page-header">
        <div class="page-heading">
          {trail.length > 0 && (
            <nav class="trail" aria-label="Breadcrumb">
              {trail.map(({ label, href }) => (
                <a key={href} href={href}>
                  {label}
                </a>
              ))}
            </nav>
          )}
          <div class="page-title">
            <h1 class="truncate" title={title}>
              {title}
            </h1>
            {badge}
          </div>
          {subtitle && <div class="muted">{subtitle}</div>}
        </div>
        {actions && <div class="row">{actions}</div>}
      </div>
      {children}
    </div>
  );
}

interface CardProps {
  readonly title?: string;
  readonly actions?: ComponentChildren;
  /** The content reaches the edges, as a table does. */
  readonly isFlush?: boolean;
  readonly children?: ComponentChildren;
}

export function Card({ title, actions, isFlush, children }: CardProps) {
  return (
    <section class={isFlush ? "card flush" : "card"}>
      {title !== undefined && (
        <div class="card-header">
          <h2>{title}</h2>
          {actions && <div class="row">{actions}</div>}
        </div>
      )}
      {children}
    </section>
  );
}

/** Links to the views of a page. `current` is the `href` of the one that is shown. */
export function Tabs(props: {
  readonly label: string;
  readonly tabs: readonly Link[];
  readonly current: string;
}) {
  return (
    <nav class="tabs" aria-label={props.label}>
      {props.tabs.map(({ label, href }) => (
        <a key={href} href={href} aria-current={href === props.current ? "page" : undefined}>
          {label}
        </a>
      ))}
    </nav>
  );
}

/** Names and values. A row without a value is left out. */
export function Facts({
  rows,
}: {
  readonly rows: readonly (readonly [string, ComponentChildren])[];
}) {
  return (
    <dl class="facts">
      {rows
        .filter(
          ([, value]) => value !== null && value !== undefined && value !== false && value !== "",
        )
        .map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}
