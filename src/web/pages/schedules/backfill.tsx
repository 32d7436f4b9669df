import { useState } from "preact/hooks";

import type { BackfillView, ScheduleView } from "../../../core/schedule/view.ts";
import { counted } from "../../../present/count.ts";
import { refreshAll } from "../../api/events.ts";
import { api, messageOf } from "../../api/request.ts";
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
  const [sending, setSending] = useState<{ isBusy?: true; error?: unknown; key?: string }>({});
  const { name } = schedule;
  const body = { from: fromInputTime(from), to: fromInputTime(to), again };
  const key = JSON.stringify(body);
  const plan = useCheck(from && to ? key : undefined, (signal) =>
    api("POST /schedule/:name/backfill", { name, dryRun: true }, body, { signal }),
  );
  const ticks = plan.isCurrent ? (plan.data?.queued.length ?? 0) : 0;

  async function send(): Promise<void> {
    setSending({ isBusy: true });
    try {
      const { queued } = await api("POST /schedule/:name/backfill", { name }, body);
      toast(`Queued ${counted(queued.length, "tick")} of ${schedule.name}.`);
      refreshAll();
      onClose();
    } catch (error) {
      setSending({ error, key });
    }
  }

  const error = sending.key === key ? sending.error : plan.error;
  return (
    <Dialog
      title={`Backfill ${schedule.name}`}
      verb={ticks > 0 ? `Run ${counted(ticks, "tick")}` : "Run"}
      isDisabled={ticks === 0 || sending.isBusy}
      onClose={onClose}
      onSubmit={() => void send()}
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
        {error !== undefined && (
          <p class="notice" data-tone="danger">
            {messageOf(error)}
          </p>
        )}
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
