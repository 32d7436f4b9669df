import { useRoute } from "preact-iso";

import { ScheduleDetails } from "./schedule-details.tsx";
import { DuplicateSchedule, EditSchedule, NewSchedule } from "./schedule-editor.tsx";
import { ScheduleList } from "./schedule-list.tsx";

import "./schedules.css";

export function SchedulesPage() {
  const { params, query } = useRoute();
  const { name, tab } = params;
  if (name === undefined) return "new" in query ? <NewSchedule /> : <ScheduleList />;
  if (tab === "edit") return <EditSchedule key={name} name={name} />;
  if (tab === "duplicate") return <DuplicateSchedule key={name} name={name} />;
  return <ScheduleDetails key={name} name={name} />;
}
