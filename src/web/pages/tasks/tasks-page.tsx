import { useLocation } from "preact-iso";

import { link } from "../../api/urls.ts";
import { Icon } from "../../ui/icon.tsx";
import { Page } from "../../ui/page.tsx";
import { BulkReport } from "./bulk-actions.tsx";
import { Failures } from "./failures.tsx";
import { changed, queryOf, readFilter } from "./filter.ts";
import { TaskList } from "./task-list.tsx";

import "./tasks-page.css";

export function TasksPage() {
  const { url, query } = useLocation();
  const filter = readFilter(url);
  const isFailures = query["view"] === "failures";
  const views = (
    <nav class="segments tasks-views" aria-label="Views">
      <a href={link("tasks") + queryOf(filter)} aria-current={isFailures ? undefined : "page"}>
        <Icon name="list" />
        List
      </a>
      <a
        href={
          link("tasks") + queryOf(changed(filter, { states: "", members: "", view: "failures" }))
        }
        aria-current={isFailures ? "page" : undefined}
      >
        <Icon name="alert" />
        <span>
          Failures<span class="wide-only"> by reason</span>
        </span>
      </a>
    </nav>
  );
  return (
    <Page title="Tasks" actions={views} isFull={!isFailures}>
      <BulkReport />
      {isFailures ? <Failures filter={filter} /> : <TaskList filter={filter} />}
    </Page>
  );
}
