import type { ComponentType } from "preact";
import { lazy, Route, Router, useLocation, useRoute } from "preact-iso";
import { useEffect, useErrorBoundary, useState } from "preact/hooks";

import { connection } from "../api/events.ts";
import { link, uiRoot } from "../api/urls.ts";
import { Page } from "../ui/page.tsx";
import { Empty } from "../ui/states.tsx";
import { caller, isRestricted } from "./caller.ts";

/**
 * Each page is its own script, which loads on the first visit. The page at the current URL starts
 * to load at once, while the node is asked who the user is. The router ignores a failure.
 */
function lazyPage(path: RegExp, load: () => Promise<ComponentType>): ComponentType {
  const page = lazy(() => load().catch(() => Broken));
  if (path.test(location.pathname.slice(uiRoot.length))) void page.preload();
  return page;
}

const Overview = lazyPage(
  /^$/,
  async () => (await import("../pages/overview/overview-page.tsx")).OverviewPage,
);
const Tasks = lazyPage(
  /^tasks\/?$/,
  async () => (await import("../pages/tasks/tasks-page.tsx")).TasksPage,
);
const Task = lazyPage(
  /^tasks\/./,
  async () => (await import("../pages/task/task-page.tsx")).TaskPage,
);
const Submit = lazyPage(
  /^submit/,
  async () => (await import("../pages/submit/submit-page.tsx")).SubmitPage,
);
const Schedules = lazyPage(
  /^schedules/,
  async () => (await import("../pages/schedules/schedules-page.tsx")).SchedulesPage,
);
const Nodes = lazyPage(
  /^nodes/,
  async () => (await import("../pages/nodes/nodes-page.tsx")).NodesPage,
);
const Pools = lazyPage(
  /^pools/,
  async () => (await import("../pages/pools/pools-page.tsx")).PoolsPage,
);
const Data = lazyPage(/^data/, async () => (await import("../pages/data/data-page.tsx")).DataPage);
const Types = lazyPage(
  /^types/,
  async () => (await import("../pages/types/types-page.tsx")).TypesPage,
);
const Manual = lazyPage(
  /^manual/,
  async () => (await import("../pages/manual/manual-page.tsx")).ManualPage,
);

export function Routes() {
  const [error, reset] = useErrorBoundary((cause) => reportError(cause));
  useEffect(() => {
    if (error !== undefined) reset();
  }, [useLocation().path]);
  if (error !== undefined) return <Broken />;
  const routes: readonly (readonly [string, ComponentType])[] = [
    ["", isRestricted() ? Tasks : Overview],
    ["tasks", Tasks],
    ["tasks/:id/:tab?", Task],
    ["submit", Submit],
    ["schedules/:name?/:tab?", isRestricted() ? Unavailable : Schedules],
    ["nodes/:name?", isRestricted() ? Unavailable : Nodes],
    ["pools/:name?", isRestricted() ? Unavailable : Pools],
    ["data/:name?/:version?", isRestricted() ? Unavailable : Data],
    ["types/:name?/:tab?", isRestricted() ? TypesWithoutEditor : Types],
    ["manual/:page?", Manual],
  ];
  return (
    <Router>
      {[
        ...routes.map(([path, page]) => <Route key={path} path={uiRoot + path} component={page} />),
        <Route key="unknown" default component={Unknown} />,
      ]}
    </Router>
  );
}

function TypesWithoutEditor() {
  const { params, query } = useRoute();
  return params["tab"] === "edit" || "new" in query ? <Unavailable /> : <Types />;
}

function Unavailable() {
  return (
    <Page title="Not available">
      <Empty icon="alert" title="This page is not available with this token">
        <p>The token is restricted to tasks of these types: {caller.value?.types?.join(", ")}.</p>
        <a href={link("tasks")}>Go to the tasks</a>
      </Empty>
    </Page>
  );
}

function Unknown() {
  return (
    <Page title="Not found">
      <Empty icon="search" title="There is no such page">
        <a href={link()}>Go to the overview</a>
      </Empty>
    </Page>
  );
}

/** A page's script is also missing once the node has been upgraded. */
function Broken() {
  // A browser does not try a failed script again until the page is reloaded.
  const [wasLost] = useState(connection.peek() === "lost");
  const isBack = wasLost && connection.value === "live";
  useEffect(() => {
    if (isBack) location.reload();
  }, [isBack]);
  return (
    <Page title="Error">
      <Empty icon="alert" title="This page could not be shown">
        <p>The node may be unreachable, or may have been upgraded.</p>
        <button type="button" class="button" onClick={() => location.reload()}>
          Reload
        </button>
      </Empty>
    </Page>
  );
}
