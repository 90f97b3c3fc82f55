/* A process of the service. Its calls of the bucket go to the drill. */
import { type ClockMove, moveClocks } from "./machine-clock.ts";
import { randomBytes } from "node:crypto";
import { rm } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { type Bucket, ContinuousBackup, NoRoomError, openBucket, TIMES, withMoment } from "@holdfast/backup";
import { cancellable, messageOf, SILENT_LOGGER } from "@holdfast/environment/internal";
import { restoreVolumeBy } from "@holdfast/volume-node";
import { BackupError, type ContinuousBackupOptions, type Database, open, restoreVolume } from "holdfast";
import { Calls, type Message } from "./calls.ts";
import type { BucketCalls, DrillCalls } from "./faulty-bucket.ts";
import { BALLAST, execute, type Facts, factsOf, type Write } from "./writes.ts";

/** The result of a restore. */
export interface Restored {
  readonly facts: Facts;
  readonly timeMs: number;
  /** The histories that its warnings name. */
  readonly leftOut: readonly string[];
}

/** What the drill asks of a process. */
export interface ServiceCalls {
  /** Without `backup`, it would send to the address that the volume records, and bypass the drill. */
  open(folder: string, backup: ContinuousBackupOptions, more?: { isCopy: boolean }): Promise<void>;
  moveClocks(move: ClockMove): Promise<void>;
  problems(): Promise<readonly string[]>;
  /** As `holdfast restore`. */
  restoreToKeep(folder: string): Promise<void>;
  /** Replaces a large value that the model leaves out. */
  addBallast(): Promise<void>;
  write(write: Write): Promise<void>;
  flush(): Promise<void>;
  isServer(): Promise<boolean>;
  facts(): Promise<Facts>;
  close(): Promise<void>;
  /** Restores into `folder`, reads it, and deletes it. */
  restore(folder: string, choice: Parameters<typeof withMoment>[1]): Promise<Restored>;
}

/** A kill is noticed at once. These times keep a busy machine from adding evictions. */
const timing = {
  recoveryMs: 4000,
  session: { peerTimeoutMs: 4000, greetingTimeoutMs: 3000 },
  quorum: { electionTimeoutMs: 4000, deviceStallMs: 30_000 },
};
const volume = { usesServerThread: false, log: SILENT_LOGGER, timing, name: String(process.pid) };

/** How often an owner looks for questions, whatever its interval. The wait for an answer keeps its length. */
const LOOK_MS = 200;

const NEVER = new AbortController().signal;

let db: Database;

const service: ServiceCalls = {
  async open(folder, backup, more) {
    await divertBuckets();
    Object.assign(TIMES, { lookMs: LOOK_MS / Math.max(1, (backup.everyMs ?? 0) / 5000), pollMs: 50 });
    db = await open(folder, { backup, volume: { ...volume, ...more } });
  },
  moveClocks: async (move) => moveClocks(move),
  problems: async () => (await db.status()).problems,
  async restoreToKeep(folder) {
    const access = { bucket: await divertBuckets(), signal: NEVER, log: SILENT_LOGGER };
    await withMoment(access, {}, (found) => restoreVolumeBy(found, `${folder}/`, {}));
  },
  addBallast: async () => await (await db.dataset(BALLAST)).put("all", randomBytes(200_000).toString("hex")),
  write: async (write) => void (await execute(db, write)),
  flush: () => db.flushBackup(),
  isServer: async () =>
    (await db.status()).processes.some(({ name, isServer }) => isServer && name === volume.name),
  facts: () => factsOf(db),
  close: () => db.close(),
  async restore(folder, choice) {
    const leftOut: string[] = [];
    const warn = (facts: object): void => {
      if ("history" in facts) leftOut.push(String(facts.history));
    };
    const access = { bucket: await divertBuckets(), signal: NEVER, log: { ...SILENT_LOGGER, warn } };
    const info = await withMoment(access, choice, ({ read }) => restoreVolume(read(), `${folder}/`));
    if (info === undefined) throw new Error("the bucket looks empty");
    const restored = await open(folder, { create: false, volume });
    const facts = await factsOf(restored).finally(() => restored.close());
    await rm(folder, { recursive: true });
    return { facts, timeMs: info.createdMs, leftOut };
  },
};

const drill = new Calls<DrillCalls>(service, (message) => process.send?.(message));
process.on("message", (message: Message) => void drill.hear(message));
process.on("disconnect", () => process.exit());

const diverted: Pick<Bucket, keyof BucketCalls> = {
  put: async (key, bytes, signal) => await answerOf(drill.call("put", key, await buffer(bytes)), signal),
  read: (key, range, signal) => answerOf(drill.call("read", key, range), signal),
  async *list(folder, { after, signal }) {
    yield* await answerOf(drill.call("list", folder, after), signal);
  },
  folders: (folder, signal) => answerOf(drill.call("folders", folder), signal),
  delete: (key, signal) => answerOf(drill.call("delete", key), signal),
};

/** `open` takes an address and no bucket, so this changes the class of all buckets in folders. */
async function divertBuckets(): Promise<Bucket> {
  const bucket = await openBucket("bucket");
  Object.assign(Object.getPrototypeOf(bucket), diverted, { liesWithin });
  return bucket;
}

/** A folder that is named `s3` answers like S3, and needs no SDK. */
async function liesWithin(this: Bucket): Promise<boolean> {
  if (this.address.endsWith("/s3/"))
    Object.assign(this, { address: "s3://drill/", remembersMissing: false, prepare: async () => {} });
  return false;
}

/** No request to the bucket lies between a sender's last save and its answer. So each sender asks the drill there. */
const start = Reflect.get(ContinuousBackup.prototype, "start");
ContinuousBackup.prototype.start = async function (opened) {
  const { continuous } = await opened.joined().backupParts();
  continuous.setSender = (sender) =>
    Object.getPrototypeOf(continuous).setSender.call(
      continuous,
      sender &&
        ({
          offer: sender.offer,
          send: (order) => sender.send(order).finally(() => drill.call("answer")),
        } satisfies Pick<typeof sender, "offer" | "send">),
    );
  await start.call(this, opened);
};

function answerOf<T>(request: Promise<T>, signal: AbortSignal): Promise<T> {
  const answer = request.catch((cause: unknown) => {
    const Failure = messageOf(cause).includes("is full") ? NoRoomError : BackupError;
    throw new Failure("ERR_HOLDFAST_BACKUP_UNAVAILABLE", messageOf(cause), { cause });
  });
  return cancellable(answer, signal, "a request to the bucket");
}
