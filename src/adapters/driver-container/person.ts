/**
 * A person's container is an ordinary command of theirs that calls Apptainer. This code runs as
 * root, so it only builds text: it must never touch a path or a registry that the task names.
 * @see docs/containers.md#with-accounts
 */

import { createHash } from "node:crypto";
import { realpath } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import process from "node:process";

import { isWithin } from "../../core/file-name.ts";
import type { LocalAccount } from "../../ports/accounts.ts";
import type { DriverRequest } from "../../ports/driver.ts";
import type { RunRequest } from "../../ports/runner.ts";
import { apptainerFlags, forApptainer } from "./command-lines.ts";
import { entryOf } from "./entry-script.ts";
import { atSamePath, nodeMounts } from "./mounts.ts";
import { type ContainerOptions, type Mount, readOptions, Refusal } from "./options.ts";
import type { Host, Runtime } from "./runtime.ts";

/**
 * Takes the program, the image, its name in the cache (or ""), the pull policy, and the arguments
 * of `exec`, in which the first IMAGE stands for the image.
 *
 * Apptainer's own cache would let each member of an array convert the image, and ask the registry
 * at each start. Without locks, as on some network file systems, the rename keeps it safe.
 * The nonce lets the keeper find processes that have left their parent.
 */
const script = `apptainer=$1 image=$2 cached=$3 pull=$4
shift 4
if [ "$cached" ]; then
  cache=\${APPTAINER_CACHEDIR:-\${SINGULARITY_CACHEDIR:-$HOME/.apptainer}}/blanket
  file=$cache/$cached.sif
  [ -e "$file" ] || (
    [ "$pull" != never ] ||
      { echo "blanket: $image is not in $cache, and pull is never." >&2; exit 255; }
    (umask 077 && mkdir -p "$cache") && exec 9>>"$cache/.$cached.lock" || exit
    flock 9
    [ ! -e "$file" ] || exit 0
    echo "blanket: pulling $image to $file" >&2
    part=$file.part-$(uname -n)-$$
    "$apptainer" --silent pull -F --disable-cache "$part" "$image" >&2 && mv "$part" "$file"
  ) </dev/null || exit
  image=$file
fi
for word; do
  shift
  [ "$word" = IMAGE ] && [ "$image" ] && word=$image image=
  set -- "$@" "$word"
done
export APPTAINERENV_BLANKET_RUN_NONCE="$BLANKET_RUN_NONCE"
exec "$apptainer" --silent exec "$@"`;

/** The keeper's request, which it starts as `account`. @throws Refusal */
export async function personRequest(
  host: Host,
  runtime: Runtime,
  request: DriverRequest,
  account: LocalAccount,
): Promise<RunRequest> {
  const { name } = account;
  if (runtime.name !== "apptainer")
    throw new Refusal(`${runtime.name} cannot run a task as ${name}.`);
  const { input, ...rest } = request;
  const options = readOptions(input?.options ?? {}, { isPerson: true });
  const cwd = resolve(request.directory, input?.cwd ?? ".");
  const mounts = [...(await nodeMounts(request)), ...mountsFor(request, options, cwd)];
  const flags = ["--cleanenv", ...apptainerFlags(request, options, mounts)];
  const { image, cached = "" } = locate(options, cwd, account);
  const entry = entryOf(request, undefined, { isExec: true });
  const inside = Object.entries({ USER: name, LOGNAME: name, ...entry.values });
  // Only the task's variables configure Apptainer. The node's may hold root's cache or passwords.
  const settings = Object.entries(request.environment).filter(
    ([variable]) => forApptainer.test(variable) || /^(?:APPTAINER|SINGULARITY)ENV_/.test(variable),
  );
  // An installation from conda has its helpers beside the program, which may be linked.
  const program = await realpath(runtime.program);
  const words = [...flags, "IMAGE", "/bin/sh", ...entry.shellArguments];
  return {
    ...rest,
    argv: ["/bin/sh", "-c", script, "blanket", program, image, cached, options.pull, ...words],
    environment: {
      ...Object.fromEntries(settings),
      ...Object.fromEntries(inside.map(([variable, text]) => [`APPTAINERENV_${variable}`, text])),
      PATH: `${dirname(program)}:${host.environment["PATH"] ?? "/usr/bin:/bin"}`,
    },
  };
}

/** The node's list of allowed mounts does not apply, because these give the person no access. */
function mountsFor(
  { directory }: DriverRequest,
  { mounts }: ContainerOptions,
  cwd: string,
): readonly Mount[] {
  const all = [...mounts, atSamePath(directory)];
  const isCovered = cwd === "/" || all.some(({ target }) => isWithin(cwd, target));
  return isCovered ? all : [atSamePath(cwd), ...all];
}

/** The image as Apptainer reads it. One from a registry also has a name in the person's cache. */
function locate(
  { image, pull }: ContainerOptions,
  cwd: string,
  { home }: LocalAccount,
): { readonly image: string; readonly cached?: string } {
  const [archive = ""] = /^(?:docker-archive|oci-archive):/.exec(image) ?? [];
  const path = image.slice(archive.length).replace(/^~(?=\/)/, () => home);
  if (archive !== "" || /^[./]|^[^:]*\.(?:sif|simg)$/.test(path))
    return { image: archive + (path.startsWith("/") ? path : `${cwd}/${path}`) };
  const uri = image.includes("://") ? image : `docker://${image}`;
  if (pull === "always") return { image: uri };
  // Machines of two architectures may share a home.
  const hash = createHash("sha256").update(`${process.arch} ${uri}`).digest("hex");
  const label = uri.replace(/.*\//, "").replaceAll(/[^\w.-]/g, "_");
  return { image: uri, cached: `${label.slice(0, 60)}-${hash.slice(0, 16)}` };
}
