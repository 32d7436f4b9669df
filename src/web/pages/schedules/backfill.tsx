import { useState } from "preact/hooks";

import type { BackfillView, ScheduleView } from "../../../core/schedule/view.ts";
import { counted } from "../../../present/count.ts";
import { refreshAll } from "../../api/events.ts";
import { api } from "../../api/request.ts";
import { useCheck } from "../../api/use-check.ts";
import { Dialog } from "../../ui/dialog.tsx";
import { fromInputTime, toInputTime } from "../../ui/input-time.ts";
import { toast } from "../../ui/overlays.tsx";
import { Field } from "./field.tsx";
import { localZone, tickText } from "./times.ts";

const dayMs = 86_400_000;

export function BackfillDialog(props: {
  readonly schedule: ScheduleView;
  readonly onClose: () => void;
}) {
  const { schedule, onClose } = props;
  const [from, setFrom] = useState(toInputTime(Date.now() - dayMs));
  const [to, setTo] = useState(toInputTime(Date.now()));
  const [again, setAgain] = useState(false);
  const [refusal, setRefusal] = useState<{ error: unknown; key: string }>();
  const { name, title = name } = schedule;
  const body = { from: fromInputTime(from), to: fromInputTime(to), again };
  const key = JSON.stringify(body);
  const plan = useCheck(from && to ? key : undefined, (signal) =>
    api("POST /schedule/:name/backfill", { name, dryRun: true }, body, { signal }),
  );
  const ticks = plan.isCurrent ? (plan.data?.queued.length ?? 0) : 0;

  async function send(): Promise<void> {
    try {
      const { queued } = await api("POST /schedule/:name/backfill", { name }, body);
      toast(`Queued ${counted(queued.length, "tick")} of ${title}.`);
      refreshAll();
      onClose();
    } catch (error) {
      setRefusal({ error, key });
    }
  }

  const error = refusal?.key === key ? refusal.error : plan.error;
  return (
    <Dialog
      title={`Backfill ${title}`}
      verb={ticks > 0 ? `Run ${counted(ticks, "tick")}` : "Run"}
      isDisabled={ticks === 0}
      onClose={onClose}
      onSubmit={send}
      error={error}
    >
      <p class="muted">Runs each tick of the range once. Times are in {localZone()}.</p>
      <div class="schedules-fields">
        <Field label="From" type="datetime-local" required value={from} onValue={setFrom} />
        <Field label="To" type="datetime-local" required value={to} onValue={setTo} />
      </div>
      <label class="check">
        <input type="checkbox" checked={again} onChange={() => setAgain(!again)} />
        Also repeat the ticks that have run
      </label>
      <div role="status">
        {error === undefined && plan.data && <Plan plan={plan.data} schedule={schedule} />}
      </div>
    </Dialog>
  );
}

function Plan({
  plan,
  schedule,
}: {
  readonly plan: BackfillView;
  readonly schedule: ScheduleView;
}) {
  const { queued, alreadyRun } = plan;
  const { nodes } = schedule;
  const ends = new Set([...queued.slice(0, 1), ...queued.slice(-1)]);
  const range = [...ends].map((at) => tickText(at)).join(" to ");
  const where =
    nodes === null
      ? ""
      : ` on each ${nodes === "all" ? "eligible node" : `of ${counted(nodes, "node")}`}`;
  const sentences = [
    queued.length === 0
      ? "Nothing to run."
      : `This makes ${counted(queued.length, "run")}${where}: ${range}.`,
    alreadyRun > 0 && `It leaves out ${counted(alreadyRun, "tick")} already run or queued.`,
  ];
  return (
    <p class="notice" data-tone="active">
      {sentences.filter(Boolean).join(" ")}
    </p>
  );
}
