/*
 * `npm run soak -- endure`: three members write, overwrite and delete at random on a volume that is 95 % full, one of them killed now and
 * then. The volume is first filled until it refuses; from then on live data stays below 95 % of what it took, and no write may be
 * refused. At the end everything acknowledged must be there, and the space that `status` tells must add up.
 */
import { randomBytes } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { type Access, connectToMember, HoldfastError, makeVolume } from "holdfast";
import { type MemberProcess, startMember } from "@holdfast/demo/member-process";

const MEMBERS = ["a", "b", "c"] as const;

/** Operations that each member has under way. */
const LOOPS_PER_MEMBER = 4;

const KEYS_PER_MEMBER = 20_000;

/** Values have 100 bytes to 32 KiB, most of them short. */
const VALUE_BYTES = { least: 100, most: 32_768 };

/** A member is killed every so often. */
const KILL_MS = 45_000;

const REPORT_MS = 60_000;

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "60" },
    size: { type: "string", default: "256" },
    share: { type: "string", default: "95" },
  },
});
const minutes = positive("minutes", values.minutes, 1440);
const sizeMib = positive("size", values.size, 65_536);
const share = positive("share", values.share, 99);

/** What a key may hold: what was acknowledged last, and what was begun since. Nothing: deleted. */
interface Expected {
  acknowledged: string | undefined;
  begun: (string | undefined)[];
  sizeBytes: number;
}

/** One member, and whoever takes its place. */
interface Post {
  readonly letter: string;
  process: MemberProcess;
  access: Access;
}

const expected = new Map<string, Expected>();
const busy = new Set<string>();
const refusals: string[] = [];
const unaccounted: string[] = [];
const counts = { writes: 0, deletions: 0, kills: 0, evictions: 0, uncertain: 0 };
let liveBytes = 0;
let limitBytes = Number.POSITIVE_INFINITY;
const load = new AbortController();

const directory = await mkdtemp(join(tmpdir(), "holdfast-endure-"));
const url = join(directory, "volume.hf");
const posts: Post[] = [];
try {
  await makeVolume(url, { sizeBytes: BigInt(sizeMib) << 20n, label: "endure" });
  for (const letter of MEMBERS) posts.push({ letter, ...(await begin(letter)) });
  await fill();
  limitBytes = liveBytes * (share / 100);
  say(`full with ${mib(liveBytes)} of values; from now on at most ${mib(limitBytes)}`);
  const work = posts.flatMap((post) => Array.from({ length: LOOPS_PER_MEMBER }, () => churn(post)));
  const end = Date.now() + minutes * 60_000;
  let reportAt = Date.now() + REPORT_MS;
  let killAt = Date.now() + KILL_MS;
  while (Date.now() < end && refusals.length === 0) {
    await sleep(250);
    if (Date.now() >= killAt) {
      killAt = Date.now() + KILL_MS;
      await replace(posts[counts.kills % posts.length]);
      counts.kills += 1;
    }
    // A machine that is busy with other things can keep a member from its lease: a supervisor starts it again.
    for (const post of posts.filter(({ process }) => !process.child.isRunning)) {
      counts.evictions += 1;
      await replace(post);
    }
    if (Date.now() >= reportAt) {
      reportAt = Date.now() + REPORT_MS;
      await report();
    }
  }
  load.abort();
  await Promise.all(work);
  await report();
  const wrong = [...refusals, ...unaccounted, ...(await judge())];
  for (const line of wrong) process.stderr.write(`wrong: ${line}\n`);
  process.exitCode = wrong.length === 0 ? 0 : 1;
} finally {
  await Promise.all(posts.map((post) => post.process.child.stop("SIGKILL")));
  await rm(directory, { recursive: true, force: true });
}

async function begin(letter: string): Promise<Pick<Post, "process" | "access">> {
  const member = await startMember(url, `${letter}${counts.kills + counts.evictions}`);
  return { process: member, access: await connectToMember(url, member.socket) };
}

async function replace(post: Post | undefined): Promise<void> {
  if (post === undefined) return;
  await post.process.child.stop("SIGKILL");
  await post.access.close();
  Object.assign(post, await begin(post.letter));
}

/** Writes new keys until the volume refuses. */
async function fill(): Promise<void> {
  let next = 0;
  await Promise.all(
    posts.map(async (post) => {
      for (let isFull = false; !isFull; next += 1) {
        const outcome = await put(post, `${post.letter}/${next % KEYS_PER_MEMBER}`);
        isFull = outcome === "refused";
      }
    }),
  );
}

/** Overwrites and deletes at random, within the limit. */
async function churn(post: Post): Promise<void> {
  while (!load.signal.aborted) {
    const letter = Math.random() < 0.02 ? MEMBERS[below(MEMBERS.length)] : post.letter;
    const key = `${letter}/${below(KEYS_PER_MEMBER)}`;
    if (busy.has(key)) continue;
    const began = Date.now();
    const outcome =
      liveBytes + VALUE_BYTES.most > limitBytes || Math.random() < 0.1
        ? await remove(post, await someKey(post.letter))
        : await put(post, key);
    if (outcome === "refused")
      refusals.push(
        `a write was refused after ${Date.now() - began} ms with ${mib(liveBytes)} of at most ${mib(limitBytes)} there`,
      );
    if (outcome === "uncertain") await sleep(200);
  }
}

/** A key of this member that has a value. */
async function someKey(letter: string): Promise<string> {
  for (let tries = 0; tries < KEYS_PER_MEMBER; tries += 1) {
    const key = `${letter}/${below(KEYS_PER_MEMBER)}`;
    if (!busy.has(key) && expected.get(key)?.acknowledged !== undefined) return key;
  }
  await sleep(10);
  return `${letter}/0`;
}

function put(post: Post, key: string): Promise<Outcome> {
  const { least, most } = VALUE_BYTES;
  const sizeBytes = Math.floor(least * (most / least) ** Math.random());
  return change(post, key, randomBytes(Math.ceil(sizeBytes / 2)).toString("hex"));
}

function remove(post: Post, key: string): Promise<Outcome> {
  return change(post, key, undefined);
}

type Outcome = "done" | "refused" | "uncertain";

async function change(post: Post, key: string, value: string | undefined): Promise<Outcome> {
  if (busy.has(key)) return "uncertain";
  busy.add(key);
  const item = expected.get(key) ?? { acknowledged: undefined, begun: [], sizeBytes: 0 };
  expected.set(key, item);
  const sizeBytes = value?.length ?? 0;
  // What may be there counts, so that the limit holds whatever came of a write that was cut off.
  const reserved = Math.max(0, sizeBytes - item.sizeBytes);
  liveBytes += reserved;
  try {
    await post.access.batch("main", [value === undefined ? { key } : { key, value }]);
    liveBytes += sizeBytes - item.sizeBytes - reserved;
    Object.assign(item, { acknowledged: value, begun: [], sizeBytes });
    counts[value === undefined ? "deletions" : "writes"] += 1;
    return "done";
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    if (/NO_SPACE|SPACE_QUARANTINED/.test(error.code)) {
      liveBytes -= reserved;
      return "refused";
    }
    item.begun.push(value);
    item.sizeBytes += reserved;
    counts.uncertain += 1;
    return "uncertain";
  } finally {
    busy.delete(key);
  }
}

async function report(): Promise<void> {
  const post = posts[0];
  if (post === undefined) return;
  const status = await post.access.status().catch((error: unknown) => {
    if (!(error instanceof HoldfastError)) throw error;
    say(`no status this time: ${error.message}`);
  });
  if (status === undefined) return;
  const { freeBlocks, itemBlocks, journalBlocks, grantedBlocks, metadataBlocks, quarantinedBlocks } = status;
  const parts = [freeBlocks, itemBlocks, journalBlocks, grantedBlocks, metadataBlocks, quarantinedBlocks].map(
    Number,
  );
  const sum = parts.reduce((total, part) => total + part);
  if (sum !== Number(status.totalBlocks))
    unaccounted.push(
      `the parts that status tells are ${sum} blocks, and the volume has ${status.totalBlocks}`,
    );
  const [free, items, journals, granted, metadata, quarantined] = parts.map((blocks) => mib(blocks * 4096));
  say(
    `${counts.writes} writes, ${counts.deletions} deletions, ${counts.kills} kills, ${counts.evictions} evictions, ${refusals.length} refusals; ` +
      `${mib(liveBytes)} live; of ${mib(Number(status.totalBlocks) * 4096)}: ${free} free, ${items} items, ${journals} journals, ` +
      `${granted} given to members, ${metadata} metadata, ${quarantined} in quarantine`,
  );
}

/** Reads everything and compares it with what was acknowledged. */
async function judge(): Promise<readonly string[]> {
  const post = posts[0];
  if (post === undefined) return [];
  const wrong: string[] = [];
  const found = new Map<string, string>();
  for await (const page of post.access.pages("main", {}))
    for (const { key, value } of page) found.set(Buffer.from(key).toString(), Buffer.from(value).toString());
  for (const [key, { acknowledged, begun }] of expected) {
    const value = found.get(key);
    found.delete(key);
    if (value !== acknowledged && !begun.includes(value))
      wrong.push(
        `${key} has ${value?.length ?? "no"} bytes, ${acknowledged?.length ?? "none"} were acknowledged`,
      );
  }
  for (const key of found.keys()) wrong.push(`${key} was never written`);
  say(`${expected.size} keys read back: ${wrong.length} wrong`);
  return wrong;
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

function mib(bytes: number): string {
  return `${(bytes / 1024 / 1024).toFixed(1)} MiB`;
}

function below(limit: number): number {
  return Math.floor(Math.random() * limit);
}

function positive(name: string, text: string, most: number): number {
  const number = Number(text);
  if (!(number > 0 && number <= most)) throw new RangeError(`--${name} must be more than 0, at most ${most}`);
  return number;
}
