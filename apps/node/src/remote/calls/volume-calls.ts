/* The calls on a volume as a whole. */
import { StatusReply } from "@holdfast/member";
import { array, message, uint64 } from "@holdfast/wire-format";
import { Nothing } from "../../calls/call.ts";
import { type Grants, RIGHTS_MAX, toRead } from "../rights.ts";
import type { ClientCall } from "./client-call.ts";
import { Name } from "./item-messages.ts";

/** What a member tells a new client. */
export interface Welcome extends Grants {
  readonly fsid: bigint;
  readonly label: string;
}

const RightList = array(Name, RIGHTS_MAX);

/** The first call of a session. `id` is random, and the same in all sessions of a client. */
export const introduce: ClientCall<{ id: bigint }, Welcome> = {
  command: 200,
  kind: "read",
  request: message("Introduce", { id: uint64 }),
  reply: message("ClientWelcome", { fsid: uint64, label: Name, read: RightList, write: RightList }),
  needs: () => [],
  async run({ id }, { client }) {
    const { volume, member, rights } = client;
    client.lessee ??= member.lockRelay.ridOf(`${rights.client} ${id}`);
    return { fsid: volume.fsid, label: member.label, ...rights.grants };
  },
};

/** The status names members, datasets and keys of any owner. */
export const readStatus: ClientCall<object, StatusReply> = {
  command: 201,
  kind: "read",
  isBulk: true,
  request: Nothing,
  reply: StatusReply,
  needs: () => [toRead("dataset", "*")],
  run: (_request, { client, signal }) => client.volume.status(signal),
};
