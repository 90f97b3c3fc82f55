/* Named locks. The client keeps its lease with the server itself; the member checks its requests and passes them on. */
import {
  LockList,
  NameClaim,
  NAMED_LOCK_COMMANDS,
  NAMED_LOCK_LIMITS,
  NamesQuery,
  NamesReport,
  RELAYED_CLAIMS_MAX,
  RELAYED_LEASE_MAX_MS,
  RelayedReply,
  RoutedRequest,
} from "@holdfast/lock-protocol/internal";
import { toRead, toWrite } from "../rights.ts";
import type { Call } from "./call.ts";

/** Passes one request to the server. */
export const relayLock: Call<RoutedRequest, RelayedReply> = {
  command: 220,
  kind: "lock",
  request: RoutedRequest,
  reply: RelayedReply,
  // Even a lease without locks costs a commit, and may delay a new server.
  needs: (request) => [toWrite("lock", undefined), ...namesIn(request).map((name) => toWrite("lock", name))],
  run(request, { client: { member, lessee, rights } }) {
    if (lessee === undefined) throw new RangeError("a client must introduce itself first");
    const isReport = request.command === NAMED_LOCK_COMMANDS.reportNames;
    const body = isReport ? vouchedReport(request.body, rights.client) : request.body;
    return member.lockRelay.send({ rid: lessee, request: { ...request, body } });
  },
};

/** Lists the locks that the key may see. */
export const listLocks: Call<NamesQuery, LockList> = {
  command: 221,
  kind: "read",
  worksAtRest: true,
  isBulk: true,
  request: NamesQuery,
  reply: LockList,
  needs: () => [toRead("lock", undefined)],
  async run({ prefix }, { client: { volume, rights }, signal }) {
    const list = await volume.locks({ prefix, signal });
    const maySee = (name: string): boolean => rights.allows(toRead("lock", name));
    return {
      ...list,
      locks: list.locks.filter(({ name }) => maySee(name)),
      cycles: list.cycles.filter(({ steps }) =>
        steps.every(({ holds, waitsFor }) => maySee(holds) && maySee(waitsFor)),
      ),
    };
  },
};

function namesIn({ command, body }: RoutedRequest): readonly string[] {
  switch (command) {
    case NAMED_LOCK_COMMANDS.claimName:
      return [NameClaim.decode(body).name];
    case NAMED_LOCK_COMMANDS.reportNames:
      return NamesReport.decode(body).held.map(({ name }) => name);
    case NAMED_LOCK_COMMANDS.renewNames:
    case NAMED_LOCK_COMMANDS.releaseNames:
      return [];
    default:
      throw new RangeError(`the request ${command} is not relayed`);
  }
}

/** The report under the name of the key, in characters that fit the record of a lease. */
function vouchedReport(body: Uint8Array, client: string): Uint8Array {
  const report = NamesReport.decode(body);
  const { isFirst, isLast, held, leaseMs } = report;
  if (!isFirst || !isLast || held.length > RELAYED_CLAIMS_MAX || leaseMs > RELAYED_LEASE_MAX_MS)
    throw new RangeError("the report of locks exceeds the limits of a client");
  const member = `${client}@${report.member}`
    .replaceAll(/[^ -~]/gu, "?")
    .slice(0, NAMED_LOCK_LIMITS.memberLength);
  return NamesReport.encode({ ...report, member });
}
