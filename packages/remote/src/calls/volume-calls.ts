/* The calls on a volume as a whole. */
import { encodeJson } from "@holdfast/environment/internal";
import {
  FenceReply,
  FenceRequest,
  FORMAT_REPORT,
  FORMAT_VERSION,
  type FormatReport,
  SHARED_FORMAT_VERSION_MIN,
  StatusReply,
  TuneRequest,
} from "@holdfast/volume/internal";
import {
  array,
  bool,
  openMessage,
  optional,
  string,
  uint,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import { FORMER_OWNERS_MAX } from "../limits.ts";
import { Name } from "../messages/item-messages.ts";
import { Nothing } from "../messages/kinds.ts";
import { RIGHTS_MAX, toRead, toWrite, type WrittenRights } from "../rights.ts";
import type { ServedClient } from "../state/served-client.ts";
import type { Call } from "./call.ts";

/** The member's reply to a new client. */
export interface Welcome extends WrittenRights, FormatReport {
  readonly fsid: bigint;
  readonly label: string;
}

/** Names the ephemeral items of one session in the whole volume. */
export interface SessionOwner {
  readonly rid: bigint;
  readonly scope: number;
}

const SessionOwner = openMessage<SessionOwner>("SessionOwner", { rid: uint64, scope: uint });

const RightList = array(Name, RIGHTS_MAX);

/** The first call of a session. `id` is random, and the same in all sessions of a client; `session` rises. */
export const introduce: Call<{ id: bigint; session: number; formatVersion?: number | undefined }, Welcome> = {
  command: 200,
  kind: "read",
  request: openMessage("Introduce", { id: uint64, session: uint53, formatVersion: optional(uint) }),
  reply: openMessage("ClientWelcome", {
    fsid: uint64,
    label: Name,
    read: RightList,
    write: RightList,
    manage: RightList,
    ...FORMAT_REPORT,
  }),
  needs: () => [],
  async run({ id, session, formatVersion = SHARED_FORMAT_VERSION_MIN }, { client }) {
    const { volume, member, rights } = client;
    client.formatVersion = formatVersion;
    client.introduce(member.lockRelay.ridOf(`${rights.client} ${id}`), session);
    return { fsid: volume.fsid, label: member.label, ...rights.grants, ...formatFor(client) };
  },
};

/** Tells whether the volume has the format of this release. */
export const readFormat: Call<object, FormatReport> = {
  command: 204,
  kind: "lock",
  request: Nothing,
  reply: openMessage<FormatReport>("FormatReport", FORMAT_REPORT),
  needs: () => [],
  run: async (_request, { client }) => formatFor(client),
};

/** Only a caller that may read the status learns the names of members. */
function formatFor({ volume: { olderProcesses }, rights }: ServedClient): FormatReport {
  if (olderProcesses === undefined) return { formatVersion: FORMAT_VERSION };
  const isTold = olderProcesses === "" || rights.allows(toRead("dataset", "*"));
  return { formatVersion: SHARED_FORMAT_VERSION_MIN, olderProcesses: isTold ? olderProcesses : undefined };
}

/** Returns the owner of this session's ephemeral items. */
export const claimOwner: Call<object, SessionOwner> = {
  command: 202,
  kind: "lock",
  request: Nothing,
  reply: SessionOwner,
  // A member that owns ephemeral items loses its courtesy, so a read right is not enough.
  needs: () => [toWrite("dataset", undefined)],
  run: async (_request, { client }) => client.member.sessionOwners.identify(client.ownItems()),
};

/** Reports which owners have ended. */
export const checkOwners: Call<{ owners: readonly SessionOwner[] }, { haveEnded: readonly boolean[] }> = {
  command: 203,
  kind: "lock",
  request: openMessage("CheckOwners", { owners: array(SessionOwner, FORMER_OWNERS_MAX) }),
  reply: openMessage("OwnersChecked", { haveEnded: array(bool, FORMER_OWNERS_MAX) }),
  needs: () => [],
  run: async ({ owners }, { client, signal }) => ({
    haveEnded: await client.member.sessionOwners.haveEnded(owners, signal),
  }),
};

/** The status names members, datasets and keys of any owner. */
export const readStatus: Call<object, StatusReply> = {
  command: 201,
  kind: "read",
  worksAtRest: true,
  isBulk: true,
  request: Nothing,
  reply: StatusReply,
  needs: () => [toRead("dataset", "*")],
  async run(_request, { client, signal }) {
    const status = await client.volume.status({ signal });
    const { damage } = status;
    if (client.rights.isLocal) return status;
    // The right to see the status is no right to read keys.
    return { ...status, damage: damage && { ...damage, messages: damage.summaries } };
  },
};

/** Returns an overview without its history, as JSON. */
export const takeOverview: Call<object, { json: string }> = {
  command: 63,
  kind: "read",
  isBulk: true,
  request: Nothing,
  reply: openMessage("Overview", { json: string(1 << 24) }),
  needs: () => [toRead("dataset", "*"), toRead("store", "*"), toRead("lock", "*")],
  run: async (_request, { client }) => ({
    json: encodeJson({ ...(await client.volume.overview()), history: [] }),
  }),
};

/** Changes how many voters must agree before one campaigns. */
export const tuneVolume: Call<TuneRequest, object> = {
  command: 64,
  kind: "write",
  request: TuneRequest,
  reply: Nothing,
  action: "tuning",
  async run({ votes, isForced }, { client }) {
    await client.volume.tune({ votes, force: isForced });
    return {};
  },
};

/** Declares that a member can never write again. The call waits until that member's lease has ended, however long that takes. */
export const fenceMember: Call<FenceRequest, FenceReply> = {
  command: 65,
  kind: "write",
  isLong: true,
  request: FenceRequest,
  reply: FenceReply,
  action: "fencing",
  run: ({ rid, isForced, ...options }, { client }) =>
    client.volume.fence(rid, { ...options, force: isForced }),
};
