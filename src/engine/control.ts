import type { Control } from "../ports/control/control.ts";
import { createAccessApi } from "./api/access/access.ts";
import { createOwnerApi } from "./api/access/owners.ts";
import { createPeopleApi } from "./api/access/people.ts";
import { createRestrictedApi } from "./api/access/restricted.ts";
import { createApplyApi } from "./api/apply.ts";
import { createBackupApi } from "./api/backup.ts";
import { createChannelApi } from "./api/channels.ts";
import { createCommandApi } from "./api/commands.ts";
import { createDataSetApi } from "./api/data-sets.ts";
import { createEventApi } from "./api/events.ts";
import { createExportApi } from "./api/export-import.ts";
import { createExternalWorkerApi } from "./api/external-workers.ts";
import { createHookApi } from "./api/hooks.ts";
import { createLogApi } from "./api/logs.ts";
import { createNodeApi } from "./api/nodes.ts";
import { createPoolApi } from "./api/pools.ts";
import { createReadsApi } from "./api/reads.ts";
import { createScheduleApi } from "./api/schedules.ts";
import { createSecretApi } from "./api/secrets.ts";
import { createStatsApi } from "./api/stats.ts";
import { createStatusApi } from "./api/status.ts";
import { createSubmitApi } from "./api/submit.ts";
import { createTypeApi } from "./api/task-types.ts";
import { createTaskApi } from "./api/tasks.ts";
import { createWorkerApi } from "./api/workers.ts";
import { createStreamSlots } from "./base/stream-slots.ts";
import { createExternalPoll } from "./dispatch/external-poll.ts";
import type { FeatureServices } from "./feature-services.ts";
import { createListing } from "./query/listing.ts";
import type { StoreGuard } from "./recovery/store-guard.ts";
import { createStreamApi } from "./streams/open.ts";

/** Builds the API that REST calls, one part for each resource. */
export function createControl(services: FeatureServices, storeGuard: StoreGuard): Control {
  const { ports, replica, members, presenter } = services;
  const streaming = { ...services, streamSlots: createStreamSlots() };
  const nodeApi = createNodeApi(services);
  const workerApi = createWorkerApi(services);
  const scheduleApi = createScheduleApi(services);
  const externalPoll = createExternalPoll(services);
  const listing = createListing({
    replica,
    store: ports.store,
    stateOf: presenter.stateOf,
    nameOf: members.nameOf,
  });
  const api = {
    ...createSubmitApi(services),
    ...createTaskApi({ ...services, listing, nodeApi, storeGuard }),
    ...createLogApi(streaming),
    ...createReadsApi(streaming),
    ...createStreamApi(services),
    ...createCommandApi(services),
    ...createExportApi(services),
    ...createBackupApi(services),
    ...createEventApi(streaming),
    ...createTypeApi(services),
    ...createApplyApi(services),
    ...workerApi,
    ...createExternalWorkerApi({ ...services, externalPoll, workerApi }),
    ...nodeApi,
    ...createAccessApi({ ...services, scheduleApi }),
    ...createSecretApi(services),
    ...createDataSetApi(services),
    ...scheduleApi,
    ...createPoolApi(services),
    ...createChannelApi(services),
    ...createStatsApi({ ...services, listing }),
    ...createStatusApi(services),
  };
  return {
    ...api,
    ...createRestrictedApi(services, api),
    ...createPeopleApi(services),
    ...createHookApi({ ...services, submitApi: api }),
    ...createOwnerApi({ ...services, typeApi: api }),
  };
}
