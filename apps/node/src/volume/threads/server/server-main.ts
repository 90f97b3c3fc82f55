/*
 * The program of the server's thread: a member with a device and sockets of its own, which makes no calls and only serves.
 *
 * It decides by itself when to end, because the thread of the application may be computing. It must not import statically what starts it:
 * bundlers would follow that circle.
 */
import { parentPort } from "node:worker_threads";
import { openBlockDevice } from "@holdfast/block-device";
import { type Deferred, deferred, type Logger, signalWithin } from "@holdfast/environment/internal";
import { clearTimeout, setImmediate, setTimeout, type Timer } from "@holdfast/environment/real-time";
import type { Standing } from "@holdfast/member";
import { readSuper, VOLUME_FORMAT_HASH } from "@holdfast/volume";
import { expectDevice } from "../../files/expect-device.ts";
import { isOneHost } from "../../fencing/host-evidence.ts";
import { openNodeMember } from "../../node-member.ts";
import { openFenced } from "../../fencing/open-fence.ts";
import { type DeputySettings, type FromDeputy, packError, type ToDeputy } from "./messages.ts";
import { originOpeners } from "../../origins/origin-at.ts";

/** Workers are restarted, and commands come and go. After this long without other members, the thread ends to free its memory. */
const ALONE_MS = 30_000;

/** A hand-over that has not made this member the server by then has gone to another voter. */
const ROLE_WAIT_MS = 5000;

/** The principal is serving, so an opening is slow only after a failure. */
const OPEN_TIMEOUT_MS = 10_000;

const log: Logger = { debug: () => {}, info: relay("info"), warn: relay("warn"), error: relay("error") };
/** For origins on other volumes. It is loaded at once, while the files of this release are known to be there. */
const opener = import("../../open-volume.ts");
const over: Deferred<void> = deferred();
let hasServed = false;
let endTimer: Timer | undefined;
let running: Promise<void> = Promise.resolve();

parentPort?.on("message", (message: ToDeputy) => {
  if (message.type === "open") running = run(message.rid, message.settings).catch(crash);
  else if (message.type === "close") over.resolve();
  else if (!hasServed) endAfter(ROLE_WAIT_MS);
});
// In a thread, this ends only the thread.
void over.promise.then(() => running).then(() => setImmediate(() => process.exit(0)));
opener.then(() => send({ type: "loaded" })).catch(crash);

async function run(rid: bigint, settings: DeputySettings): Promise<void> {
  const close = await open(rid, settings).catch((error: unknown) =>
    send({ type: "refused", error: packError(error) }),
  );
  if (close === undefined) return;
  send({ type: "joined" });
  await over.promise;
  await close();
}

/** Resolves with the function that leaves. */
async function open(rid: bigint, settings: DeputySettings): Promise<() => Promise<void>> {
  const { url, identity, fsid, usesPageCache, grower } = settings;
  let hasLeases = false;
  // A request that blocks on a stalled disk would cost all holders their named locks.
  const options = { log, usesPageCache, mayBlock: () => !hasLeases, oneHost: isOneHost(settings.member) };
  const { device, fenceAgent } = await openFenced(settings, {
    open: async () => await expectDevice(await openBlockDevice(url, options), { url, identity }),
    log,
    signal: signalWithin(OPEN_TIMEOUT_MS),
  });
  try {
    const { superBlock } = await readSuper(device, VOLUME_FORMAT_HASH, fsid);
    const member = await openNodeMember({ url, device, superBlock, log }, settings.member, {
      rid,
      origins: originOpeners(url, (await opener).openVolume),
      ...(fenceAgent !== undefined && { fenceAgent }),
      expectedFsid: fsid,
      openTimeoutMs: OPEN_TIMEOUT_MS,
      onStanding,
      onLeases: (has) => (hasLeases = has),
      grower: grower && {
        mayGainSpares: () => grower.mayGainSpares,
        onShortage: () => send({ type: "shortage" }),
      },
      onLost: () => over.resolve(),
    });
    return async () => {
      const isLost = member.ending.aborted;
      try {
        await member.close();
      } catch (error) {
        // A lost member only repeats why it was lost, which it has logged.
        if (!isLost) throw error;
      } finally {
        await device.close();
      }
    };
  } catch (error) {
    await device.close();
    throw error;
  }
}

function onStanding(standing: Standing): void {
  hasServed = true;
  clearTimeout(endTimer);
  if (standing === "member") over.resolve();
  if (standing === "alone") endAfter(ALONE_MS);
}

function endAfter(ms: number): void {
  clearTimeout(endTimer);
  endTimer = setTimeout(() => over.resolve(), ms);
}

function relay(level: "info" | "warn" | "error"): Logger["info"] {
  return (given, message) => {
    const { err, ...facts }: { readonly err?: unknown; readonly event?: unknown } = given;
    // The principal logs the same event.
    if (facts.event === "member.awaited") return;
    send({ type: "log", level, facts, error: err === undefined ? undefined : packError(err), message });
  };
}

/** Ends the thread with an error, however the process treats unhandled rejections. */
function crash(error: unknown): Promise<never> {
  return new Promise(() =>
    setImmediate(() => {
      throw error;
    }),
  );
}

function send(message: FromDeputy): void {
  parentPort?.postMessage(message, []);
}
