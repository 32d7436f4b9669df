import { createCli, launcher } from "./cli.ts";
import { eventually } from "./eventually.ts";
import { startTestNode, type TestNode, type TestNodeOptions } from "./node.ts";

/** What a node of a cluster is told beside whom to join. */
export interface TestMember extends Pick<TestNodeOptions, "args" | "program" | "readyWithinMs"> {
  readonly name: string;
}

/** A launcher whose node ends with this process, however that ends, for use outside of tests. */
export const mortalLauncher = ["setpriv", "--pdeathsig", "KILL", launcher];

/**
 * Starts three real nodes or more, the first one alone and the others with the token that it
 * prints, and waits until all may vote. `restart([])` starts one of them again without any flag.
 */
export async function startTestCluster<const Members extends readonly TestMember[]>(
  members: Members,
): Promise<{ readonly [Index in keyof Members]: TestNode }> {
  const [founder = { name: "founder" }, ...joining] = members;
  const first = await startMember(founder);
  const nodes = [first];
  try {
    const token = await joinToken(first);
    const joined = joining.map((member) => startMember(member, ["--join", token]));
    for (const result of await Promise.allSettled(joined)) {
      if (result.status === "fulfilled") nodes.push(result.value);
    }
    await Promise.all(joined);
    await Promise.all(nodes.map(untilVoters));
  } catch (error) {
    // Nobody else knows of them.
    await Promise.all(nodes.map((node) => node.dispose()));
    throw error;
  }
  return nodes as { readonly [Index in keyof Members]: TestNode };
}

/** Starts another node and has it join those that `node` is one of. */
export async function joinTestCluster(
  node: Pick<TestNode, "url">,
  member: TestMember,
): Promise<TestNode> {
  return startMember(member, ["--join", await joinToken(node)]);
}

async function joinToken({ url }: Pick<TestNode, "url">): Promise<string> {
  return (await createCli(url).output("token")).trim();
}

/** Its name is no flag, so that it keeps it when it is started without any. */
function startMember(
  { name, args = [], ...options }: TestMember,
  join: readonly string[] = [],
): Promise<TestNode> {
  return startTestNode({
    ...options,
    args: [...args, ...join],
    environment: { BLANKET_NAME: name },
  });
}

/** Usually some seconds; voters that do not answer within one are not taken. */
const votersWithinMs = 60_000;

/**
 * A node is made a voter once the others have seen it for a while. A task that nobody can run
 * tells: it moves to three voters as soon as there are three.
 */
export async function untilVoters(node: TestNode): Promise<void> {
  const { id } = await node.submit({ type: "echo_task", tags: ["nobody"] });
  await untilThreeVote(node, id);
  await eventually("it is removed", async () => {
    const { status } = await node.request("DELETE", `/task/${id}`);
    // On a busy machine an earlier try may have been answered too late.
    return status === 200 || status === 404;
  });
}

/** Where the others were slow to answer, a task begins with its origin as the only voter. */
export async function untilThreeVote(node: TestNode, id: string): Promise<void> {
  await eventually(
    `a task of ${node.url} has three voters`,
    async () => (await node.task(id)).voters.length === 3,
    votersWithinMs,
  );
}
