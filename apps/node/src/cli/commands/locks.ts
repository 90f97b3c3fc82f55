/* `holdfast locks`: shows the holders and waiters of named locks. */
import { utf8 } from "@holdfast/environment";
import { describeCycle, type LockList, NAMED_LOCK_LIMITS } from "@holdfast/lock-protocol/internal";
import { formatDuration, tableOr, UsageError } from "@holdfast/text";
import { print } from "../output/output.ts";
import { type ReachOptions, withReadAccess } from "../reach/reach.ts";

/** Lists the locks whose names begin with `prefix`. */
export async function runLocks(
  { url, prefix }: { readonly url: string; readonly prefix: string },
  reach: ReachOptions,
): Promise<void> {
  const { nameBytes } = NAMED_LOCK_LIMITS;
  if (utf8.encode(prefix).length > nameBytes)
    throw new UsageError(`--prefix must have at most ${nameBytes} bytes of UTF-8`);
  await withReadAccess(url, reach, async (access) => {
    const list = await access.locks(prefix);
    await print(reach.isJson, { url, via: access.via, ...list }, linesOf(list));
  });
}

function linesOf({ locks, cycles, omittedCount, recoveryMs }: LockList): readonly string[] {
  const rows = locks.flatMap(({ name, holders, waiters }) =>
    [...holders, ...waiters].map(({ token, mode, forMs, member }) => [
      name,
      token === undefined ? "waits" : "holds",
      mode,
      formatDuration(forMs),
      String(token ?? "-"),
      member,
    ]),
  );
  const none = recoveryMs === 0 ? "no locks" : "no locks known yet";
  return [
    ...tableOr(none, ["LOCK", "STATE", "MODE", "FOR", "TOKEN", "MEMBER"], rows),
    ...(omittedCount === 0 ? [] : [`and ${omittedCount} more: choose some with --prefix`]),
    ...(recoveryMs === 0
      ? []
      : [
          `the server is new, and waits up to ${Math.ceil(recoveryMs / 1000)} s for members that may hold more locks`,
        ]),
    ...cycles.map(({ steps }) => `possible deadlock: ${describeCycle(steps)}`),
  ];
}
