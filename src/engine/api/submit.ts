import { commitsFeature } from "../../core/features.ts";
import { assertItemsRevealNoSecret } from "../../core/group/item-secrets.ts";
import type { QueuedSubmission } from "../../core/spec/submission.ts";
import type { SubmitControl } from "../../ports/control/submit.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { assertReady, type Session } from "../base/session.ts";
import type { AbsentDirectories } from "../execution/absent-directories.ts";
import { createCopyAhead } from "../files/copy-ahead.ts";
import { findUploads, type FindUploadsDeps } from "../files/find-uploads.ts";
import type { GroupDriver } from "../groups/driver.ts";
import type { InputsDeps } from "../groups/inputs.ts";
import { previewOf } from "../groups/preview.ts";
import { someMemberLacks } from "../membership/feature-gate.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import type { UploadPruner } from "../retention/unused-uploads.ts";
import { readSource, type SourceDeps } from "../submission/array-source.ts";
import type { Submitter } from "../submission/submit.ts";
import { arrayVariables } from "./array-input.ts";
import { assertDeclared } from "./input-rules.ts";
import {
  type SealDeps,
  assertDirectoryShared,
  sealCaller,
  sealSecrets,
  withCallersDirectory,
} from "./seal-environment.ts";

interface SubmitApiDeps extends SourceDeps, FindUploadsDeps, SealDeps, InputsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly presenter: TaskPresenter;
  readonly submitter: Submitter;
  readonly absentDirectories: AbsentDirectories;
  readonly groupDriver: GroupDriver;
  readonly uploadPruner: UploadPruner;
}

const removedWarning =
  "the task of this key was removed, with its files; use another key to run it again";

export function createSubmitApi(deps: SubmitApiDeps): SubmitControl {
  const { ports, options, submitter, presenter, uploadPruner } = deps;
  const copyAhead = createCopyAhead(deps);
  async function assertAcceptable(submission: QueuedSubmission): Promise<void> {
    assertReady(deps);
    const { array, files, secrets } = submission;
    if (array && array.items.kind !== "uploads" && secrets)
      assertItemsRevealNoSecret((await readSource(deps, array, files)).typed, secrets);
    // A strict type is enforced with the type's other rules.
    if (options.strictEnvironment === true) {
      const environment = {
        ...(await arrayVariables(ports, submission)),
        ...submission.environment,
      };
      await assertDeclared(deps, { ...submission, environment });
    }
  }
  async function accept(submission: QueuedSubmission, submittedBy: string) {
    return submitter.submit(await sealCaller(deps, submission), submittedBy, async (spec) => {
      await assertDirectoryShared(deps, spec);
      await deps.absentDirectories.learn(spec);
    });
  }
  return {
    async submit(submission, submittedBy) {
      await assertAcceptable(submission);
      const sealed = await sealSecrets(deps, submission.type, submission);
      const { record, created, warnings } = await accept(sealed, submittedBy);
      if (record.removed)
        return { task: presenter.show(record), created, warnings: [...warnings, removedWarning] };
      if (record.decided.spec.after === undefined)
        return { task: presenter.show(record), created, warnings };
      // Dependencies that have already ended should show in the response.
      await deps.groupDriver.settled(record.id);
      const latest = (await deps.replica.fetch(record.id)) ?? record;
      return { task: presenter.show(latest), created, warnings };
    },
    async previewSubmission(given, submittedBy) {
      await assertAcceptable(given);
      const submission = await withCallersDirectory(deps, given);
      const sealed = await sealSecrets(deps, submission.type, submission, true);
      const { spec, warnings } = await submitter.check(sealed, submittedBy);
      await assertDirectoryShared(deps, spec);
      return { ...(await previewOf(deps, spec)), warnings };
    },
    async upload(chunks, expected) {
      assertReady(deps);
      const blob = await ports.files.storeBlob(chunks, options.uploadBytesMax, expected);
      uploadPruner.confirm(blob.sha256);
      await ports.files.keepBlob(blob.sha256);
      return blob;
    },
    receivedBytes: (sha256) => ports.files.heldBytes(sha256),
    keepsGit: () => !someMemberLacks(deps, commitsFeature),
    copyUploads(planned) {
      assertReady(deps);
      return copyAhead(planned);
    },
    async findUploads(hashes, isSubmitting = false) {
      assertReady(deps);
      const sizes = await findUploads(deps, hashes);
      if (!isSubmitting) for (const sha256 of sizes.keys()) uploadPruner.confirm(sha256);
      return sizes;
    },
  };
}
