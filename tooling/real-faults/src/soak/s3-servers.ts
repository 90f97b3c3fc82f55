/*
 * `npm run soak -- s3-servers`: real S3 servers on loopback are the origins of caches. It exits with 0 if the caches list the names of the files,
 * and if scattered ranges and whole objects have their checksums. A run that fails keeps its files.
 */
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { devNull, tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { parseArgs } from "node:util";
import { gzipSync } from "node:zlib";
import { type Child, freePort, start } from "@holdfast/processes";
import { AWS_SETTINGS, startSeaweed, untilAccepted } from "@holdfast/test-origin";
import { httpOrigin, makeVolume, type ObjectStore, openVolume, type Origin, s3Origin } from "holdfast";

const MIB = 1 << 20;
const AT_ONCE = 16;
const LARGE = "weights.bin";
const ARCHIVE = "src.tar.gz";

/** rclone accepts any. */
const credentials = {
  accessKeyId: AWS_SETTINGS.AWS_ACCESS_KEY_ID,
  secretAccessKey: AWS_SETTINGS.AWS_SECRET_ACCESS_KEY,
};
Object.assign(process.env, AWS_SETTINGS);

/** Each starts a server whose bucket "models" has the files, and resolves with its endpoint. */
const SERVERS: Readonly<Record<string, (folder: string) => Promise<string>>> = { rclone, seaweedfs };

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { files: { type: "string", default: "1100" }, mib: { type: "string", default: "40" } },
});
const files = new Map<string, Buffer>([
  [LARGE, randomBytes(numberOf("mib", 4, 1024) * MIB + 7)],
  [ARCHIVE, gzipSync(randomBytes(MIB).toString("hex"))],
  ["empty", Buffer.alloc(0)],
  ["one", Buffer.from("1")],
  ["index.html", Buffer.from("<html></html>")],
  ["odd/a b+c&ü.txt", randomBytes(100)],
]);
// In falling order, since a server may list by age.
for (let count = numberOf("files", 0, 100_000); count > 0; count -= 1)
  files.set(`many/${count}`, randomBytes(10));

const directory = await mkdtemp(join(tmpdir(), "holdfast-s3-servers-"));
const children: Child[] = [];
process.on("exit", () => children.forEach((child) => child.signal("SIGKILL")));
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
process.exitCode = 1;
try {
  for (const name of positionals.length === 0 ? Object.keys(SERVERS) : positionals) await trial(name);
  process.exitCode = 0;
} finally {
  if (process.exitCode === 0) await rm(directory, { recursive: true });
  else process.stderr.write(`the volumes and the logs stay in ${directory}\n`);
}

async function trial(name: string): Promise<void> {
  const start = SERVERS[name];
  if (start === undefined) throw new RangeError(`the servers are ${Object.keys(SERVERS).join(" and ")}`);
  const folder = join(directory, name);
  await mkdir(folder);
  const endpoint = await start(folder);
  const bucket = (url: string): Origin =>
    s3Origin(url, { endpoint, region: "us-east-1", credentials, proxy: "" });
  const origins = {
    s3: bucket("s3://models"),
    http: httpOrigin(`${endpoint}/models/`, { proxy: "" }),
    absent: bucket("s3://absent"),
  };
  const url = join(folder, "volume.hf");
  await makeVolume(url, { sizeBytes: BigInt((3 * Number(values.mib) + 128) * MIB) });
  const volume = await openVolume(url);
  try {
    for (const way of ["s3", "http"] as const)
      say(`${name} by ${way}://: ${await compare(await volume.objects(way, { origin: origins[way] }))}`);
    const absent = await volume.objects("absent", { origin: origins.absent });
    const refusal = await absent.stat("one").then(String, (error: Error) => error.message);
    if (!refusal.includes("no such bucket")) throw new Error(`a missing bucket gave: ${refusal}`);
    say(`${name} without the bucket: ${refusal}`);
  } finally {
    await volume.close();
    for (const origin of Object.values(origins)) await origin.close?.();
    for (const child of children.splice(0)) await child.stop("SIGKILL");
  }
}

async function compare(cache: ObjectStore): Promise<string> {
  const options = {
    signal: AbortSignal.timeout(600_000),
    onWait: ({ message }: { message: string }) => say(`waiting: ${message}`),
  };
  const listed: string[] = [];
  for await (const { name } of cache.list(options)) listed.push(name);
  const canList = await cache.canList();
  if (canList && listed.join() !== [...files.keys()].toSorted().join())
    throw new Error(`${listed.length} names were listed, which are not those of the ${files.size} files`);
  const large = files.get(LARGE) ?? Buffer.alloc(0);
  const starts = [0.9, 0.1, 0.5, 0.3, 0.7].map((share) => Math.floor(share * large.length));
  for (const start of starts) {
    const end = start + 300_000;
    if (!large.subarray(start, end).equals(await cache.read(LARGE, { ...options, start, end })))
      throw new Error(`the bytes of ${LARGE} from ${start} are wrong`);
  }
  await forEachFile(async (name, bytes) => {
    const [found, wanted] = [sha256(await cache.read(name, options)), sha256(bytes)];
    if (found !== wanted) throw new Error(`${name} has the SHA-256 ${found} in place of ${wanted}`);
  });
  if ((await cache.stat("missing", options)) !== undefined) throw new Error("a missing name was found");
  const names = canList ? `${listed.length} names listed, ` : "";
  return `${names}${starts.length} ranges equal, ${files.size} SHA-256 checksums equal`;
}

async function rclone(folder: string): Promise<string> {
  for (const [name, bytes] of files) {
    const path = join(folder, "root", "models", name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, bytes);
  }
  const place = `127.0.0.1:${await freePort()}`;
  await launch(folder, "rclone", ["serve", "s3", "root", "--addr", place, "--config", devNull]);
  await untilAccepted(`http://${place}/models/one`, { method: "HEAD" });
  return `http://${place}`;
}

async function seaweedfs(folder: string): Promise<string> {
  const { endpoint, child } = await startSeaweed({ folder, bucket: "models" });
  children.push(child);
  await forEachFile((name, body) =>
    untilAccepted(`${endpoint}/models/${name.split("/").map(encodeURIComponent).join("/")}`, {
      method: "PUT",
      body,
      headers: name === ARCHIVE ? { "content-encoding": "gzip" } : {},
    }),
  );
  return endpoint;
}

async function launch(folder: string, program: string, words: readonly string[]): Promise<void> {
  const log = { path: join(folder, "server.log") };
  const child = start([program, ...words], {
    cwd: folder,
    env: { PATH: process.env["PATH"], HOME: folder, TMPDIR: folder },
    stdio: ["ignore", log, log],
  });
  await once(child.process, "spawn");
  children.push(child);
}

async function forEachFile(work: (name: string, bytes: Buffer) => Promise<void>): Promise<void> {
  const entries = files.entries();
  await Promise.all(
    Array.from({ length: AT_ONCE }, async () => {
      for (const [name, bytes] of entries) await work(name, bytes);
    }),
  );
}

function sha256(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

function numberOf(name: keyof typeof values, min: number, max: number): number {
  const number = Number(values[name]);
  if (!Number.isInteger(number) || number < min || number > max)
    throw new RangeError(`--${name} must be a whole number from ${min} to ${max}`);
  return number;
}
