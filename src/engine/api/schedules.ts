import { withChanger } from "../../core/access/caller.ts";
import { sameData } from "../../core/compare.ts";
import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";
import { assertGangFitsPool } from "../../core/gang/pool.ts";
import type { NodeId } from "../../core/ids.ts";
import { namedId } from "../../core/named/named.ts";
import { ownerAddress } from "../../core/notify/addresses.ts";
import { bareAddress } from "../../core/notify/channel.ts";
import { scheduleOwner } from "../../core/older-data/schedule-creator.ts";
import { assertPoolKnown } from "../../core/pool/membership.ts";
import { votersOf } from "../../core/record/record.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { isAdmin } from "../../core/rights/privacy.ts";
import { withPerson } from "../../core/rights/rights.ts";
import {
  assertScheduleRevision,
  type Backfill,
  type BackfillRequest,
  type ScheduleSettings,
  withBackfill,
  withSettings,
} from "../../core/schedule/change.ts";
import { wrapperMistake } from "../../core/schedule/cron-wrapper.ts";
import type { Schedule } from "../../core/schedule/schedule.ts";
import { timingOf } from "../../core/schedule/ticks.ts";
import { previewOf, upcomingOf } from "../../core/schedule/upcoming.ts";
import {
  type BackfillView,
  type ScheduleView,
  toDefinitionView,
  toScheduleView,
} from "../../core/schedule/view.ts";
import { sleep } from "../../core/sleep.ts";
import { secretUploadsOf, undated } from "../../core/spec/file-reference.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { SavedSchedule, ScheduleControl } from "../../ports/control/schedules.ts";
import { rightsWarnings, underRights } from "../access/task-rights.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import { chunksOf } from "../base/chunks.ts";
import type { EngineOptions } from "../base/ports.ts";
import { assertLoaded, assertReady, type Session } from "../base/session.ts";
import { otherVoters } from "../consensus/other-voters.ts";
import { readFilesToShow } from "../files/submitted-files.ts";
import { assertClusterSupports } from "../membership/feature-gate.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { TypeVersions } from "../replica/type-versions.ts";
import type { AntiEntropy } from "../replication/anti-entropy.ts";
import { defaultWarnings } from "../schedules/alerts.ts";
import { deliverOutbox } from "../schedules/deliver.ts";
import { type ManualRunDeps, runNow } from "../schedules/manual-run.ts";
import { scheduleStatus, type ScheduleStatusDeps } from "../schedules/status.ts";
import { assertStepsGetVariables } from "../submission/ambiguity.ts";
import { assertDriversRunPerson } from "../submission/check-person.ts";
import { scheduledSpec } from "../submission/checked-spec.ts";
import { assertAllTimeouts, underTimeoutMax } from "../submission/timeout-max.ts";
import { assertDeclared } from "./input-rules.ts";
import {
  assertDirectoryShared,
  type SealDeps,
  sealSchedule,
  withStoredSeals,
} from "./seal-environment.ts";

interface ScheduleApiDeps extends ScheduleStatusDeps, ManualRunDeps {
  readonly options: EngineOptions;
  readonly session: Session;
  readonly named: NamedIndex;
  readonly presenter: TaskPresenter;
  readonly antiEntropy: AntiEntropy;
  readonly typeVersions: TypeVersions;
}

/** A list yields to the event loop after this many schedules, so that ticks are not delayed. */
const schedulesPerTurn = 100;

export function createScheduleApi(deps: ScheduleApiDeps & SealDeps): ScheduleControl {
  const { named, namedRecords } = deps;
  const calendarFacts = () => ({
    now: deps.scheduleClock.now(),
    timetable: deps.ports.calendar.timetable,
  });
  return {
    async schedules({ owners } = {}) {
      assertLoaded(deps);
      const all = named.all("schedule");
      const selected = all.filter(({ value }) => owners?.includes(scheduleOwner(value)) ?? true);
      const tasks = selected.map(({ value }) => value.definition.task);
      await readFilesToShow(deps, tasks, "local");
      const views: ScheduleView[] = [];
      for (const chunk of chunksOf(selected, schedulesPerTurn)) {
        if (views.length > 0) await sleep(deps.ports.clock, 0);
        views.push(...chunk.map(({ name, value }) => show(deps, name, value)));
      }
      return views;
    },
    async schedule(name) {
      await readFilesToShow(deps, [find(deps, name).definition.task], "cluster");
      return show(deps, name, find(deps, name));
    },
    async setSchedule(name, given, by, { replace = true } = {}) {
      const sealed = await sealSchedule(deps, given);
      return save(deps, name, by, async (before) => {
        const settings = await withStoredSeals(deps, name, sealed);
        if (!replace && before !== undefined) assertSame(name, before, settings);
        return settings;
      });
    },
    editSchedule: (name, edit, by, revisions) =>
      save(deps, name, by, async (before) => {
        const schedule = existing(deps, name, before);
        assertScheduleRevision(name, schedule, revisions);
        const edited = await edit(schedule.definition);
        return withStoredSeals(deps, name, await sealSchedule(deps, edited));
      }),
    async removeSchedule(name) {
      const { before } = await namedRecords.update("schedule", name, async () => {
        // The outbox is deleted with the schedule, so its runs must exist first.
        await deliverOutbox(deps, name);
        return undefined;
      });
      return show(deps, name, existing(deps, name, before));
    },
    async runSchedule(name, by, rights) {
      assertReady(deps);
      const runs = await runNow(deps, { name, value: find(deps, name) }, by, rights);
      return deps.presenter.showAll(runs);
    },
    backfillSchedule: (...request) => backfill(deps, ...request),
    previewSchedule: (request) =>
      previewOf(request, named.get("schedule", request.name), calendarFacts()),
    upcomingTicks(request) {
      assertLoaded(deps);
      return upcomingOf(named.all("schedule"), request, calendarFacts());
    },
  };
}

async function backfill(
  deps: ScheduleApiDeps,
  name: string,
  request: BackfillRequest,
  isDryRun = false,
  by?: string,
): Promise<BackfillView> {
  let result: Omit<Backfill, "schedule"> = { queued: [], alreadyRun: 0 };
  async function change(value: Schedule | undefined): Promise<Schedule> {
    const before = existing(deps, name, value);
    await syncRuns(deps, name);
    const timetable = deps.ports.calendar.timetable(timingOf(name, before));
    const ran = new Set(
      deps.runHistory.runs(name).flatMap(({ details }) => details?.schedule?.at ?? []),
    );
    const now = deps.scheduleClock.changeTime(name);
    const { schedule, ...counted } = withBackfill(before, request, { now, timetable, ran });
    await deps.runPlanner.checkBackfill(name, before, counted.queued.length);
    result = counted;
    return schedule === before ? before : withChanger(schedule, by);
  }
  await (isDryRun ? change(find(deps, name)) : deps.namedRecords.update("schedule", name, change));
  return { queued: result.queued.map(rfc3339), alreadyRun: result.alreadyRun };
}

/**
 * Fetches the runs that this node has missed. Each is on a quorum of the voters. A voter with
 * damaged records may have lost its copy, so it counts only if all the voters answer.
 */
async function syncRuns(deps: ScheduleApiDeps, name: string): Promise<void> {
  const { ports, options, replica, members, antiEntropy } = deps;
  const record = replica.live(namedId(ports.hash, "schedule", name))?.working;
  const { others, needed } = otherVoters(options.nodeId, record ? votersOf(record) : []);
  const soundNeeded = needed + Math.min(replica.damaged.size, 1);
  const synced = new Set<NodeId>();
  const sound = await awaitQuorum(others.filter(members.isAlive), soundNeeded, async (voter) => {
    if (await antiEntropy.syncWith(voter)) synced.add(voter);
    return synced.has(voter) && !antiEntropy.hasDamaged(voter);
  });
  if (sound.length >= soundNeeded || synced.size === others.length) return;
  const message = `the schedule ${name} cannot be backfilled now: this node could not read its runs from a quorum; try again.`;
  throw new BlanketError("TASK_UNDECIDED", message, { name });
}

function show(deps: ScheduleApiDeps, name: string, value: Schedule): ScheduleView {
  const id = namedId(deps.ports.hash, "schedule", name);
  return toScheduleView(name, value, scheduleStatus(deps, { id, name, value }));
}

function find(deps: ScheduleApiDeps, name: string): Schedule {
  assertLoaded(deps);
  return existing(deps, name, deps.named.get("schedule", name));
}

function existing(
  { named }: ScheduleApiDeps,
  name: string,
  schedule: Schedule | undefined,
): Schedule {
  if (schedule !== undefined) return schedule;
  const meant = didYouMean(
    name,
    named.all("schedule").map((each) => each.name),
  );
  const advice = meant === undefined ? "run `blanket schedule ls`." : `did you mean ${meant}?`;
  const message = `there is no schedule ${JSON.stringify(name.slice(0, 80))}; ${advice}`;
  throw new BlanketError("SCHEDULE_UNKNOWN", message, { name });
}

/** A repeated `--keep-runs 100` must succeed, even if it was stored without the mark. */
function compared({ task, keepRunsChosen: _mark, ...rest }: Schedule["definition"]) {
  const view = toDefinitionView({
    title: "",
    ...rest,
    task: { ...task, files: undated(task.files) },
  });
  const secrets = secretUploadsOf(task).map(({ sha256 }) => sha256);
  return { ...view, secrets: secrets.toSorted() };
}

function assertSame(name: string, before: Schedule, { definition }: ScheduleSettings): void {
  const old = new Map(Object.entries(compared(before.definition)));
  const fields = Object.entries(compared(definition))
    .filter(([field, value]) => !sameData(old.get(field), value))
    .map(([field]) => field);
  if (fields.length === 0) return;
  const message = `the schedule ${name} already exists, belongs to ${scheduleOwner(before)}, and differs in ${fields.join(", ")}; pass --replace, or use \`blanket schedule edit ${name}\`.`;
  throw new BlanketError("SCHEDULE_EXISTS", message, { name, fields });
}

async function save(
  deps: ScheduleApiDeps & SealDeps,
  name: string,
  by: string,
  settingsFor: (before: Schedule | undefined) => Promise<ScheduleSettings>,
): Promise<SavedSchedule> {
  const { ports, namedRecords, scheduleClock, submitter } = deps;
  let warnings: readonly string[] = [];
  const { before, after } = await namedRecords.update("schedule", name, async (current) => {
    const settings = await settingsFor(current);
    const facts = {
      name,
      by,
      now: scheduleClock.changeTime(name),
      timetable: ports.calendar.timetable,
    };
    const next = withSettings(current, settings, facts);
    // An unchanged task is not checked again, so that a schedule whose type is gone can be paused.
    if (sameData(current?.definition.task, next.definition.task)) return next;
    if (deps.options.strictEnvironment === true) await assertDeclared(deps, next.definition.task);
    const asked = await scheduledSpec(deps, next.definition.task, by, next);
    const spec = underTimeoutMax(deps, withPerson(underRights(asked, next.rights), next));
    if (!isAdmin(settings)) await assertAllTimeouts(deps, spec);
    assertClusterSupports(deps, spec);
    await assertDriversRunPerson(ports, spec);
    await assertDirectoryShared(deps, spec, next.definition.nodes);
    assertPoolKnown(spec, (pool) => deps.named.get("pool", pool));
    assertGangFitsPool(spec, (pool) => deps.named.get("pool", pool));
    assertStepsGetVariables(deps, spec);
    const mistake = current && wrapperMistake(spec.environment["DEFAULT_COMMAND"]);
    if (mistake) throw new BlanketError("FIELD_INVALID", `the job ${mistake}.`, { field: "task" });
    warnings = [
      ...submitter.warningsFor(spec),
      ...mailWarnings(deps, spec),
      ...(spec.notify ? [] : defaultWarnings(deps, next)),
      ...rightsWarnings(asked, next.rights),
    ];
    return next;
  });
  const schedule = show(deps, name, existing(deps, name, after));
  const result = before === undefined ? "created" : before === after ? "unchanged" : "changed";
  return { schedule, result, warnings };
}

/** A channel's addresses stay on its nodes, so only those can tell that `MAILTO` is right. */
function mailWarnings(
  { options }: ScheduleApiDeps,
  { environment, notify, account }: TaskSpec,
): string[] {
  const wanted = environment["MAILTO"]?.toLowerCase().match(/[^\s,]+/g);
  if (!wanted || !notify?.on.includes("output")) return [];
  const actual = notify.to
    .map((name) => options.channels?.[name])
    .flatMap((channel) => {
      if (channel?.kind !== "mail") return [];
      // The fixed addresses never get a person's output.
      return channel.toOwner && account
        ? (ownerAddress(channel.toOwner, account) ?? [])
        : channel.to;
    })
    .map((address) => bareAddress(address).toLowerCase());
  if (sameData(actual.toSorted(), wanted.toSorted())) return [];
  return [`MAILTO is ignored: the output goes to the recipients of ${notify.to.join(", ")}`];
}
