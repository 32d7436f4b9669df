import { BlanketError } from "../../core/errors.ts";
import { hexOf } from "../../core/ids.ts";
import { describeNoAddress, ownerAddress } from "../../core/notify/addresses.ts";
import type { ChannelConfig, MailChannel, TaskChannel } from "../../core/notify/channel.ts";
import { messageVariables } from "../../core/notify/formats.ts";
import { type Message, testMessage, withLink } from "../../core/notify/message.ts";
import type { ChannelTest } from "../../core/notify/view.ts";
import { Refusal } from "../../ports/courier.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { assertReady, errorMessage, type Session } from "../base/session.ts";
import type { Submitter } from "../submission/submit.ts";
import type { ChannelPauses, Destination } from "./pauses.ts";

export interface SendDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly submitter: Submitter;
  readonly channelPauses: ChannelPauses;
}

/** Stands for an address in a receipt, which all nodes can read. */
export function recipientHash({ ports }: SendDeps, address: string): string {
  return ports.hash(address).slice(0, 8);
}

/**
 * Sends one message to a channel of this node, once. It leaves out the recipients whose hashes are
 * in `reached`. @throws if it was not accepted
 */
export async function sendMessage(
  deps: SendDeps,
  { name, account }: Destination,
  composed: Message,
  reached: readonly string[] = [],
): Promise<void> {
  const { channels = {}, name: node, webUrl } = deps.options;
  const message = withLink(composed, webUrl);
  const channel = Object.hasOwn(channels, name) ? channels[name] : undefined;
  if (channel === undefined) throw new Error(`${node} does not have the channel ${name}`);
  if (account !== undefined) return deps.ports.courier.send(addressedTo(account, channel), message);
  if (channel.kind === "task") return submitMessage(deps, name, channel, message);
  if (channel.kind === "queue") throw new Error("a queue takes only the outcomes of its tasks");
  if (channel.kind !== "mail") return deps.ports.courier.send(channel, message);
  const to = channel.to.filter((address) => !reached.includes(recipientHash(deps, address)));
  if (to.length === 0) return;
  await deps.ports.courier.send({ ...channel, to }, message).catch((error: unknown) => {
    throw to.length < channel.to.length ? asFinalIfLasting(error) : error;
  });
}

/** Others have got the mail, so the server's refusal of the rest is no fault of the channel. */
function asFinalIfLasting(error: unknown): unknown {
  if (!(error instanceof Refusal && error.terms.isLasting && error.terms.isAboutMail)) return error;
  return new Refusal(error.message, { ...error.terms, isFinal: true });
}

function addressedTo(account: string, channel: ChannelConfig): MailChannel {
  if (channel.kind !== "mail" || channel.toOwner === undefined)
    throw new Error("the channel has no {owner}");
  const address = ownerAddress(channel.toOwner, account);
  if (address === undefined) throw new Refusal(describeNoAddress(account), { isFinal: true });
  return { ...channel, to: [address] };
}

/**
 * Sends to the fixed addresses, and then to `account`, even if the channel is paused. A success
 * ends the pause. @throws DELIVERY_FAILED
 */
export async function sendTest(
  deps: SendDeps,
  channel: string,
  account?: string,
): Promise<ChannelTest> {
  const { clock, random } = deps.ports;
  const { name: node } = deps.options;
  const id = `msg_${hexOf(random.bytes(16))}`;
  const config = deps.options.channels?.[channel];
  const test = testMessage(id, clock.now(), channel, node);
  try {
    if (account === undefined && config?.kind === "mail" && config.to.length === 0) {
      throw new Error(
        `it writes only to people with an account, and you have none; as such a person, run \`blanket run --notify ${channel} -- false\``,
      );
    }
    await sendMessage(deps, { name: channel, account: undefined }, test);
    if (account !== undefined)
      await sendMessage(deps, { name: channel, account }, { ...test, owner: account, account });
    deps.channelPauses.resume(channel);
    return { id, channel, node };
  } catch (error) {
    const reason = errorMessage(error).replace(/\.$/, "");
    const message = `${node} could not send to the channel ${channel}: ${reason}.`;
    throw new BlanketError("DELIVERY_FAILED", message, { channel, node, reason });
  }
}

async function submitMessage(
  deps: SendDeps,
  name: string,
  { type }: TaskChannel,
  message: Message,
): Promise<void> {
  assertReady(deps);
  const local = deps.ports.types.lookup(type)?.type;
  const variables = Object.entries(messageVariables(message)).filter(
    ([variable]) =>
      local?.isStrict !== true || local.variables.some((one) => one.name === variable),
  );
  const submission = {
    type,
    key: message.id,
    environment: Object.fromEntries(variables),
    tags: [],
    files: [],
    // Overrides the type's rule, so that a message never causes another one.
    notify: { on: [], to: [] },
  };
  try {
    await deps.submitter.submit(submission, `channel ${name}`);
  } catch (error) {
    // An earlier try created the task, with a message that differs in its log or its duration.
    if (!(error instanceof BlanketError && error.code === "KEY_REUSED")) throw error;
  }
}
