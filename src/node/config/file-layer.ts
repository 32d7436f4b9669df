import { resolve } from "node:path";

import type { ConfigText } from "../../config/read-config-file.ts";
import {
  readAddress,
  readName,
  readPath,
  readStoreModule,
  readTags,
} from "../../config/read-setting.ts";
import { parseConfigFile, type ConfigFile } from "../../contract/config/config-file.ts";
import { readRetention } from "../../contract/schema/retention.ts";
import { BlanketError } from "../../core/errors.ts";
import { given, present, type Layer, type Settings } from "./layer.ts";
import { readJoin, readSecretFile } from "./read-join.ts";
import { readAdvertised, readListenAddresses } from "./read-peer-address.ts";

/** Paths in a file are relative to it, so that a node means the same wherever it is started. */
export function fileLayer({ path, directory, values }: ConfigText): Layer {
  const file = parseConfigFile(path, values);
  return present({
    name: given(file.name, (text) => readName(text, `name in ${path}`)),
    dataDirectory: given(file.data, (text) => readPath(text, `data in ${path}`, directory)),
    http: given(file.http, (text) => readAddress(text, `http in ${path}`)),
    join: given(file.join, (words) => readJoin(words, `join in ${path}`, directory)),
    secret: given(file.secret_file, (text) =>
      readSecretFile(resolve(directory, text), `secret_file in ${path}`),
    ),
    listen: given(file.listen, (texts) => readListenAddresses(texts, `listen in ${path}`)),
    advertise: given(file.advertise, (texts) => readAdvertised(texts, `advertise in ${path}`)),
    mdns: file.mdns,
    slots: file.slots,
    tags: given(file.tags, (tags) => readTags(tags, `tags in ${path}`)),
    typeDirectories: given(file.types, (paths) =>
      paths.map((text) => readPath(text, `types in ${path}`, directory)),
    ),
    storeModule: given(file.store_module, (name) => readStoreModule(name, directory)),
    hostNames: file.host_names,
    passEnvironment: file.pass_environment,
    uploadBytesMax: file.upload_bytes_max,
    logBytesMax: file.log_bytes_max,
    retention: given(file.retention, (table) => readRetentionTable(table, path)),
    insecure: file.insecure,
    readOnly: file.read_only,
    requestsPerSecondMax: file.requests_per_second_max,
    tlsCertificate: given(file.tls_cert, (text) =>
      readPath(text, `tls_cert in ${path}`, directory),
    ),
    tlsKey: given(file.tls_key, (text) => readPath(text, `tls_key in ${path}`, directory)),
    stopTasks: file.stop_tasks,
  });
}

function readRetentionTable(
  table: NonNullable<ConfigFile["retention"]>,
  path: string,
): Settings["retention"] {
  const rule = readRetention(table, (key, sentence) => {
    throw new BlanketError("CONFIG_INVALID", `${path}: ${sentence}`, { file: path, key });
  });
  const { archive_max_bytes: archiveBytesMax } = table;
  return archiveBytesMax === undefined ? rule : { ...rule, archiveBytesMax };
}
