import type { ComponentType } from "preact";
import { lazy, Route, Router } from "preact-iso";
import { useErrorBoundary } from "preact/hooks";

import { link, uiRoot } from "../api/urls.ts";
import { Page } from "../ui/page.tsx";
import { Empty } from "../ui/states.tsx";
import { isRestricted } from "./caller.ts";

/** Each page is its own script, which loads on the first visit. */
const Overview = lazy(
  async () => (await import("../pages/overview/overview-page.tsx")).OverviewPage,
);
const Tasks = lazy(async () => (await import("../pages/tasks/tasks-page.tsx")).TasksPage);
const Task = lazy(async () => (await import("../pages/task/task-page.tsx")).TaskPage);
const Submit = lazy(async () => (await import("../pages/submit/submit-page.tsx")).SubmitPage);
const Schedules = lazy(
  async () => (await import("../pages/schedules/schedules-page.tsx")).SchedulesPage,
);
const Nodes = lazy(async () => (await import("../pages/nodes/nodes-page.tsx")).NodesPage);
const Types = lazy(async () => (await import("../pages/types/types-page.tsx")).TypesPage);

export function Routes() {
  const [error] = useErrorBoundary();
  if (error !== undefined) return <Broken />;
  const routes: readonly (readonly [string, ComponentType])[] = [
    ["", isRestricted() ? Tasks : Overview],
    ["tasks", Tasks],
    ["tasks/:id/:tab?", Task],
    ["submit", Submit],
    ["schedules/:name?/:tab?", Schedules],
    ["nodes/:name?", Nodes],
    ["types/:name?/:tab?", Types],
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
