/*
 * A deputy in the server's thread: a member with a device and sockets of its own, which makes no calls and only serves.
 *
 * It decides by itself when to end, because the thread of the application may be computing.
 */
import type { MessagePort } from "node:worker_threads";
import { openBlockDevice } from "@holdfast/block-device";
import { type Logger, signalWithin } from "@holdfast/environment/internal";
import { clearTimeout, setTimeout, type Timer } from "@holdfast/environment/real-time";
import type { Standing } from "@holdfast/member";
import { readSuper, VOLUME_FORMAT_HASH } from "@holdfast/volume";
import { listenSettings } from "../../addresses/auto-address.ts";
import { isOneHost } from "../../fencing/host-evidence.ts";
import { openFenced } from "../../fencing/open-fence.ts";
import { expectDevice } from "../../files/expect-device.ts";
import { openNodeMember } from "../../node-member.ts";
import { originOpeners } from "../../origins/origin-at.ts";
import { type DeputySettings, type FromDeputy, packError, type ToDeputy } from "./messages.ts";

/** A deputy ends after this long without other members, to free its memory. The delay bridges restarts of workers and gaps between commands. */
const ALONE_MS = 30_000;

/** If a hand-over has not made the deputy the server within this time, another voter has won. */
const ROLE_WAIT_MS = 5000;

/**
 * The time limit of a deputy's opening. The application's member (the principal) is serving, so the opening is slow
 * only after a failure.
 */
const OPEN_TIMEOUT_MS = 10_000;

/** After this many consecutive device requests, a deputy counts as the thread's only active one, and may use blocking I/O. */
const OWN_REQUESTS_MIN = 8;

/**
 * The deputies whose servers have granted named locks. While there are any, no I/O may block this thread: a stalled
 * disk would delay the renewal of the locks' leases, and all holders would lose their locks.
 */
const leasing: Set<DeputyMain> = new Set();

/**
 * The deputy that made the latest device requests. While several volumes are active, I/O must not block, or their disks would be
 * serialised.
 */
let latest: { readonly deputy: DeputyMain; requestsCount: number } | undefined;

type OpenOther = Parameters<typeof originOpeners>[1];

/** One deputy, from its principal's first message until it has left. */
export class DeputyMain {
  readonly #port: MessagePort;
  readonly #openOther: OpenOther;
  readonly #over: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly #abort: AbortController = new AbortController();
  readonly #log: Logger = {
    debug: () => {},
    info: this.#relay("info"),
    warn: this.#relay("warn"),
    error: this.#relay("error"),
  };
  #hasServed = false;
  #isOver = false;
  #endTimer: Timer | undefined;
  /** Resolves with the function that leaves, if the latest opening has succeeded. */
  #opening: Promise<(() => Promise<void>) | undefined> | undefined;

  /** @param openOther - Opens other volumes, from which this volume's object caches fetch. */
  constructor(port: MessagePort, openOther: OpenOther) {
    this.#port = port;
    this.#openOther = openOther;
  }

  /** Resolves when this deputy has left. A failure of its volume is reported to its principal, and does not affect the other deputies. */
  async run(): Promise<void> {
    this.#port.on("message", this.#receive).on("close", () => this.#over.resolve());
    this.#send({ type: "loaded" });
    await this.#over.promise;
    this.#isOver = true;
    const leave = await this.#opening;
    const error = await leave?.().then(() => undefined, packError);
    clearTimeout(this.#endTimer);
    leasing.delete(this);
    if (latest?.deputy === this) latest = undefined;
    this.#send({ type: "left", error });
  }

  readonly #receive = (message: ToDeputy): void => {
    if (message.type === "open") {
      if (!this.#isOver) this.#opening = this.#join(message.rid, message.settings);
    } else if (message.type === "expect-role") {
      if (!this.#hasServed) this.#endAfter(ROLE_WAIT_MS);
    } else {
      if (message.type === "abort") this.#abort.abort();
      this.#over.resolve();
    }
  };

  async #join(rid: bigint, settings: DeputySettings): Promise<(() => Promise<void>) | undefined> {
    try {
      const leave = await this.#open(rid, settings);
      this.#send({ type: "joined" });
      return leave;
    } catch (error) {
      // The principal expects no answer to an opening that it has cancelled.
      if (!this.#abort.signal.aborted) this.#send({ type: "refused", error: packError(error) });
      return undefined;
    }
  }

  async #open(rid: bigint, settings: DeputySettings): Promise<() => Promise<void>> {
    const { url, identity, fsid, usesPageCache, grower } = settings;
    const [log, { signal }] = [this.#log, this.#abort];
    const options = { log, usesPageCache, mayBlock: this.#mayBlock, oneHost: isOneHost(settings.member) };
    const limit = signalWithin(OPEN_TIMEOUT_MS, signal);
    const { device, fenceAgent } = await openFenced(settings, {
      open: async () => await expectDevice(await openBlockDevice(url, options), { url, identity }),
      log,
      signal: limit,
    });
    try {
      const { superBlock } = await readSuper(device, VOLUME_FORMAT_HASH, fsid);
      const opened = { url, device, superBlock, log };
      const { listen = false } = settings.member;
      // The address to listen on is determined anew, because the host's address may have changed since the principal
      // opened the volume.
      const own = {
        ...settings.member,
        ...(listen !== false && (await listenSettings(listen, opened, limit))),
      };
      const member = await openNodeMember(opened, own, {
        rid,
        origins: originOpeners(url, this.#openOther),
        ...(fenceAgent !== undefined && { fenceAgent }),
        expectedFsid: fsid,
        openTimeoutMs: OPEN_TIMEOUT_MS,
        signal,
        onStanding: (standing) => this.#stands(standing),
        onLeases: (hasLeases) => void (hasLeases ? leasing.add(this) : leasing.delete(this)),
        grower: grower && {
          mayGainSpares: () => grower.mayGainSpares,
          isTight: grower.isTight,
          onShortage: () => this.#send({ type: "shortage" }),
        },
        onLost: () => this.#over.resolve(),
      });
      return async () => {
        const isLost = member.ending.aborted;
        try {
          if (!signal.aborted) await member.handOverToHeir();
          await member.close({ signal });
        } catch (error) {
          // Ignore known errors: a lost member only rethrows the cause that it has logged, and the principal itself requested an abort.
          if (!isLost && !signal.aborted) throw error;
        } finally {
          await device.close();
        }
      };
    } catch (error) {
      await device.close();
      throw error;
    }
  }

  readonly #mayBlock = (): boolean => {
    if (latest?.deputy !== this) latest = { deputy: this, requestsCount: 0 };
    latest.requestsCount += 1;
    return latest.requestsCount > OWN_REQUESTS_MIN && leasing.size === 0;
  };

  #stands(standing: Standing): void {
    if (!this.#hasServed) this.#send({ type: "serves" });
    this.#hasServed = true;
    clearTimeout(this.#endTimer);
    if (standing === "member") this.#over.resolve();
    if (standing === "alone") this.#endAfter(ALONE_MS);
  }

  #endAfter(ms: number): void {
    clearTimeout(this.#endTimer);
    this.#endTimer = setTimeout(() => this.#over.resolve(), ms);
  }

  #relay(level: "info" | "warn" | "error"): Logger["info"] {
    return (given, message) => {
      const { err, ...facts }: { readonly err?: unknown; readonly event?: unknown } = given;
      // These two events are not relayed, because the principal logs them itself.
      if (facts.event === "member.awaited" || facts.event === "address.lost") return;
      this.#send({
        type: "log",
        level,
        facts,
        error: err === undefined ? undefined : packError(err),
        message,
      });
    };
  }

  #send(message: FromDeputy): void {
    this.#port.postMessage(message, []);
  }
}
