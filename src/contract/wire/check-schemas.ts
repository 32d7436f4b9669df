// The parts of a request to check a submission against a type that the caller does not have.

import Type from "typebox";

import {
  count,
  dataUses,
  fileReference,
  namedTexts,
  text,
  texts,
  userFields,
} from "../records/spec-schemas.ts";
import { retryPolicy } from "../records/task-spec-schema.ts";
import { listOf } from "../schema/list-of.ts";

export const submission = Type.Object({
  type: text,
  environment: namedTexts,
  tags: texts,
  key: Type.Optional(text),
  ...Type.Partial(userFields).properties,
  requires: Type.Optional(texts),
  gang: Type.Optional(count),
  files: listOf(fileReference),
});

export const checkContext = Type.Object({
  deferred: Type.Optional(texts),
  step: Type.Optional(text),
  isScheduled: Type.Optional(Type.Boolean()),
  stays: Type.Optional(Type.Boolean()),
  isSealed: Type.Optional(Type.Boolean()),
  secrets: Type.Optional(texts),
  runsAs: Type.Optional(text),
  within: Type.Optional(texts),
  retry: Type.Optional(retryPolicy),
  pins: Type.Optional(dataUses),
});
