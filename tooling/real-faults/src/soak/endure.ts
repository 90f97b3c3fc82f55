/*
 * `npm run soak -- endure`: three members write, overwrite and delete at random on a volume that is 95 % full, one of them killed now and
 * then. The volume is first filled until it refuses; from then on live data stays below 95 % of what it took, and no write may be
 * refused. At the end everything acknowledged must be there, and the space that `status` tells must add up.
 */
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { MemberProcess } from "@holdfast/demo/member-process";
import { type Access, connectToMember, HoldfastError } from "holdfast";
import { amountOf } from "./driver/flags.ts";
import { runSoak, type Soak } from "./driver/soak.ts";
import { readAll, Written } from "./driver/written.ts";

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
const minutes = amountOf("minutes", values.minutes, 1440);
const sizeMib = amountOf("size", values.size, 65_536);
const share = amountOf("share", values.share, 99);

/** One member, and whoever takes its place. */
interface Post {
  readonly letter: string;
  process: MemberProcess;
  access: Access;
}

const written = new Written();
/** The most bytes that each key may hold. */
const sizes = new Map<string, number>();
const busy = new Set<string>();
const counts = { writes: 0, deletions: 0, kills: 0, evictions: 0, refusals: 0 };
let liveBytes = 0;
let limitBytes = Number.POSITIVE_INFINITY;
const load = new AbortController();
const posts: Post[] = [];

process.exitCode = await runSoak({ label: "endure", sizeMib }, async (soak) => {
  for (const letter of MEMBERS) posts.push({ letter, ...(await begin(soak, letter)) });
  await fill();
  limitBytes = liveBytes * (share / 100);
  console.log(`full with ${mib(liveBytes)} of values; from now on at most ${mib(limitBytes)}`);
  const work = posts.flatMap((post) => Array.from({ length: LOOPS_PER_MEMBER }, () => churn(soak, post)));
  const end = Date.now() + minutes * 60_000;
  let reportAt = Date.now() + REPORT_MS;
  let killAt = Date.now() + KILL_MS;
  while (Date.now() < end && counts.refusals === 0) {
    await sleep(250);
    if (Date.now() >= killAt) {
      killAt = Date.now() + KILL_MS;
      await replace(soak, posts[counts.kills % posts.length]);
      counts.kills += 1;
    }
    // A machine that is busy with other things can keep a member from its lease: a supervisor starts it again.
    for (const post of posts.filter(({ process }) => !process.child.isRunning)) {
      counts.evictions += 1;
      await replace(soak, post);
    }
    if (Date.now() >= reportAt) {
      reportAt = Date.now() + REPORT_MS;
      await report(soak);
    }
  }
  load.abort();
  await Promise.all(work);
  await report(soak);
  const found = await readAll(reader());
  const wrong = [...written.lostIn(found), ...written.straysIn(found)];
  console.log(`${written.size} keys read back: ${wrong.length} wrong`);
  soak.verdict.add(wrong);
});

function reader(): Access {
  if (posts[0] === undefined) throw new Error("no member has started");
  return posts[0].access;
}

async function begin(soak: Soak, letter: string): Promise<Pick<Post, "process" | "access">> {
  const member = await soak.startMember(`${letter}${counts.kills + counts.evictions}`);
  return { process: member, access: await connectToMember(soak.url, member.socket) };
}

async function replace(soak: Soak, post: Post | undefined): Promise<void> {
  if (post === undefined) return;
  await post.process.child.stop("SIGKILL");
  await post.access.close();
  Object.assign(post, await begin(soak, post.letter));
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
async function churn({ verdict }: Soak, post: Post): Promise<void> {
  while (!load.signal.aborted) {
    const letter = Math.random() < 0.02 ? MEMBERS[below(MEMBERS.length)] : post.letter;
    const key = `${letter}/${below(KEYS_PER_MEMBER)}`;
    if (busy.has(key)) continue;
    const began = Date.now();
    const outcome =
      liveBytes + VALUE_BYTES.most > limitBytes || Math.random() < 0.1
        ? await remove(post, await someKey(post.letter))
        : await put(post, key);
    if (outcome === "refused") {
      counts.refusals += 1;
      verdict.add([
        `a write was refused after ${Date.now() - began} ms with ${mib(liveBytes)} of at most ${mib(limitBytes)} there`,
      ]);
    }
    if (outcome === "uncertain") await sleep(200);
  }
}

/** A key of this member that has a value. */
async function someKey(letter: string): Promise<string> {
  for (let tries = 0; tries < KEYS_PER_MEMBER; tries += 1) {
    const key = `${letter}/${below(KEYS_PER_MEMBER)}`;
    if (!busy.has(key) && written.hasAcknowledgedValue(key)) return key;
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
  const heldBytes = sizes.get(key) ?? 0;
  const sizeBytes = value?.length ?? 0;
  // What may be there counts, so that the limit holds whatever came of a write that was cut off.
  const reserved = Math.max(0, sizeBytes - heldBytes);
  liveBytes += reserved;
  try {
    await post.access.batch("main", [value === undefined ? { key } : { key, value }]);
    liveBytes += sizeBytes - heldBytes - reserved;
    written.acknowledge(key, value);
    sizes.set(key, sizeBytes);
    counts[value === undefined ? "deletions" : "writes"] += 1;
    return "done";
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    if (/NO_SPACE|SPACE_QUARANTINED/.test(error.code)) {
      liveBytes -= reserved;
      return "refused";
    }
    written.doubt(key, value);
    sizes.set(key, heldBytes + reserved);
    return "uncertain";
  } finally {
    busy.delete(key);
  }
}

async function report({ verdict }: Soak): Promise<void> {
  const status = await reader()
    .status()
    .catch((error: unknown) => {
      if (!(error instanceof HoldfastError)) throw error;
      console.log(`no status this time: ${error.message}`);
    });
  if (status === undefined) return;
  const { freeBlocks, itemBlocks, journalBlocks, grantedBlocks, metadataBlocks, quarantinedBlocks } = status;
  const parts = [freeBlocks, itemBlocks, journalBlocks, grantedBlocks, metadataBlocks, quarantinedBlocks].map(
    Number,
  );
  verdict.expectSpaceToAddUp(parts, Number(status.totalBlocks));
  const [free, items, journals, granted, metadata, quarantined] = parts.map((blocks) => mib(blocks * 4096));
  console.log(
    `${counts.writes} writes, ${counts.deletions} deletions, ${counts.kills} kills, ${counts.evictions} evictions, ${counts.refusals} refusals; ` +
      `${mib(liveBytes)} live; of ${mib(Number(status.totalBlocks) * 4096)}: ${free} free, ${items} items, ${journals} journals, ` +
      `${granted} given to members, ${metadata} metadata, ${quarantined} in quarantine`,
  );
}

function mib(bytes: number): string {
  return `${(bytes / 1024 / 1024).toFixed(1)} MiB`;
}

function below(limit: number): number {
  return Math.floor(Math.random() * limit);
}
