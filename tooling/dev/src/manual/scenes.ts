/*
 * What pages of the manual take for granted. A page that is not listed runs in an empty folder.
 */

/** The surroundings of one page. */
export interface Scene {
  /** Commands that run before the page. */
  readonly given?: string;
  /** What follows `node FILE` for its programs. */
  readonly args?: string;
  /** The same for single programs, by the file that their first line names. */
  readonly argsOf?: Readonly<Record<string, string>>;
  /** Texts that its programs without arguments must print. A space stands for the end of a line. */
  readonly prints?: readonly string[];
  /** The code before each of its fragments, after `volume` is open. */
  readonly before?: string;
  /** Hosts, disks and programs that only a reader has, and what takes their place. */
  readonly standIns?: Readonly<Record<string, string>>;
  /** Blocks with one of these texts are not typed, for the reason beside it. */
  readonly leftOut?: Readonly<Record<string, string>>;
  /** The test that types or checks the page instead, in surroundings of its own. */
  readonly test?: string;
  /** The heading of a section that the test leaves out, and that is typed as usual. */
  readonly section?: string;
}

const VOLUME = "holdfast mkfs volume.hf --size 64M";
const DATA_VOLUME = `holdfast mkfs data.hf --size 64M
holdfast put data.hf ada 1815`;
const ORIGIN = `${VOLUME}
holdfast mkfs origin.hf --size 32M
seq 200000 > numbers
holdfast object put origin.hf models llama.gguf numbers
holdfast object put origin.hf models llama.json numbers
holdfast serve origin.hf models --http 127.0.0.1:8000 &`;
const WEB = { "https://example.org/": "http://127.0.0.1:8000/" };
const DISK = { "/dev/vdb": "volume.hf" };
const FRAMEWORK = "it needs a framework, which npm run soak -- frameworks installs";
const REGISTRIES = "it needs public registries; npm run faults has the same clients with local ones";

/** By the path of the page below `docs`. */
export const SCENES: Readonly<Record<string, Scene>> = {
  "copies/caches.md": {
    given: ORIGIN,
    // The filler runs until it is stopped.
    standIns: { ...WEB, ...DISK, "holdfast fill": "timeout --preserve-status 4 $&" },
    before: 'const models = await volume.objects("models", { origin: "http://127.0.0.1:8000/models/" });',
    leftOut: { "npm install @aws-sdk": "it installs a package of others" },
  },
  "copies/replication.md": {
    test: "apps/node/test/cli/replicate/replication-page.long.test.ts",
    section: "A second volume",
    given: `${DATA_VOLUME}\nholdfast dataset create data.hf users`,
    // The volume is lost before it is restored.
    standIns: { "holdfast replicate backup.hf data.hf": "rm data.hf; $&" },
  },
  "copies/serving.md": {
    given: ORIGIN,
    standIns: {
      ...WEB,
      "curl -O http://127.0.0.1:8080/models/llama.gguf": "$&\ncmp llama.gguf numbers\nkill %1",
    },
    args: "& curl -fs --retry 20 --retry-delay 1 --retry-connrefused http://127.0.0.1:8080/models/llama.json | cmp - numbers",
    leftOut: {
      "pypi.org": REGISTRIES,
      "registry-1": REGISTRIES,
      "deb.debian.org": REGISTRIES,
      "huggingface.co": REGISTRIES,
    },
  },
  "copies/zfs-and-btrfs.md": { test: "apps/node/test/cli/replicate/restoring.long.test.ts" },
  "guide/backup.md": {
    standIns: { "2027-03-01T14:30:00Z": "$(date --utc +%FT%T.%3NZ)" },
    prints: ["1815 1815"],
  },
  "guide/collections.md": {
    prints: [
      "[ 'alan 10', 'ada 9' ] 2",
      "email is taken by ada",
      "sum: { points: 19 }",
      "400 900 [ 'ada' ] [ 'alan' ] page 2 of 2: 700 urgent 2",
      "late ada@example.org billed 3",
      "2026-03 2 1300 2026-04 1 700 issued false found ada 1 b 1",
      "level 1",
    ],
  },
  "guide/damage.md": { prints: ["42"] },
  "guide/guarantees.md": { prints: ["500"] },
  "guide/items.md": {
    prints: ["false 1000 1 1 open undefined", "usedBytes: 146", "done/1 waiting/2", "[ 'printer' ] 3 350"],
  },
  "guide/locks.md": { prints: ["begin end begin end", "poll 3"] },
  "guide/operating.md": { prints: ["true [] 200"] },
  "guide/queues.md": {
    prints: [
      "ada alan",
      "1 busy 2 busy gone",
      "delayed ticket-7",
      "active progress completed sales-7.pdf 200 2",
    ],
  },
  "guide/start.md": { standIns: { "holdfast get ./data runs": "$& | grep -x 3" }, prints: ["2"] },
  "guide/upgrading.md": {
    args: `>said &
until curl -fs http://127.0.0.1:3000/; do kill -0 $!; sleep 0.05; done
until grep -q 'mail to ada' said; do kill -0 $!; sleep 0.05; done
kill $!; wait $!`,
  },
  "guide/watching.md": {
    prints: ["mail/host smtp.example.org mail/host deleted", "'mail/port' => 587"],
    // tooling/examples/test/event-streams.long.test.ts plays the browser.
    argsOf: {
      "news.mjs": `>said &
server=$!
until grep -q port said; do kill -0 $server; sleep 0.05; done
curl -fsN http://127.0.0.1:3000/ >events &
until grep -qs 'event: load' events; do kill -0 $!; sleep 0.05; done
holdfast put ./data news/1 '"open"'
until grep -qF '{"key":"news/1","value":"open"}' events; do kill -0 $!; sleep 0.05; done
kill -INT $server; wait $server; wait $!
grep 'event: position' events`,
    },
  },
  "guide/web-apps.md": {
    // One worker without pm2. It ends on the signal of a reload.
    standIns: {
      "SECRET } = process.env": 'SECRET = "change-me" } = process.env',
      "npm install express express-session express-rate-limit keyv pm2":
        "npm ls express express-session express-rate-limit keyv",
      "SECRET=change-me npx pm2 start app.mjs --instances 4 --kill-timeout 10000": "",
    },
    args: `>said &
server=$!
until grep -q port said; do kill -0 $server; sleep 0.05; done
curl -fsN --dump-header headers http://127.0.0.1:3000/mail/events >events &
until grep -qs event-stream headers; do kill -0 $!; sleep 0.05; done
curl -fs -X POST http://127.0.0.1:3000/users/ada
curl -fs http://127.0.0.1:3000/ | grep -F '{"visits":1,"users":1}'
until grep -q 'event: completed' events; do kill -0 $!; sleep 0.05; done
grep 'mail to ada' said
kill -INT $server; wait $server; wait $!`,
    argsOf: {
      "cache.mjs": "| grep 42",
      "fastify.mjs": `| grep -F '{"visits":2}'`,
      "limited.mjs": "| grep 200",
      "live.mjs": `&
until curl -s http://127.0.0.1:3001/socket.io/; do kill -0 $!; sleep 0.05; done
kill -INT $!; wait $!`,
      "reloaded.mjs": `>said &
node --input-type=module -e 'await (await (await (await import("holdfast")).open("./data")).queue("mail")).add({ to: "alan" })'
until grep -q 'mail to alan' said; do kill -0 $!; sleep 0.05; done
kill $!`,
    },
  },
  "hosts/ceph.md": {
    leftOut: { "rbd/volume": "it needs Ceph, which npm run soak -- cluster ceph starts" },
  },
  "hosts/clouds.md": { leftOut: { "aws ec2": "it needs accounts in the clouds" } },
  "hosts/doctor.md": {
    given: "truncate --size 64M volume.hf",
    standIns: { ...DISK, "--hosts 2 --listen auto": "--hosts 1" },
    leftOut: { "rbd feature": "it needs Ceph; npm run soak -- doctor runs it" },
  },
  "hosts/fencing.md": {
    given: VOLUME,
    standIns: { "nbds://storage/volume": "volume.hf", "/usr/local/sbin/fence-holdfast": "/bin/true &" },
    leftOut: { ipmitool: "it powers a host off" },
  },
  "hosts/first-five-minutes.md": { test: "apps/node/test/cli/first-five-minutes.long.test.ts" },
  "hosts/kubernetes.md": { leftOut: { kubectl: "it needs a cluster" } },
  "hosts/nbd.md": {
    given: "nbdkit --ipaddr 127.0.0.1 memory 64M",
    standIns: { "disks.example": "127.0.0.1" },
  },
  "hosts/nfs.md": {
    standIns: { "/mnt/shared/volume.hf": "volume.hf", "auto:7000": "tls://127.0.0.1:0 &" },
    leftOut: { "mount -t nfs4": "it needs an NFS server; npm run soak -- cluster nfs has one" },
  },
  "hosts/san.md": {
    leftOut: { "/dev/disk/by-id": "it needs a disk with reservations: npm run soak -- reservations" },
  },
  "programs/frameworks.md": {
    leftOut: { "await visit()": FRAMEWORK, defineEventHandler: FRAMEWORK, "@Module": FRAMEWORK },
  },
  "programs/from-bullmq.md": {
    args: "| grep -x ada@example.org",
    leftOut: { 'from "bullmq"': "it needs Redis and a package of others" },
  },
  "programs/level.md": { standIns: { "npm install classic-level": "npm ls classic-level" } },
  "programs/objects.md": { given: "seq 200000 > numbers", args: "./data numbers | cmp - numbers" },
  "programs/recipes.md": {
    prints: ["t8,t7,t5,t4 t2,t1 t8,t7", "left 0", "found [ 'b' ]", "erased 1 kept 1"],
  },
  "programs/scripts.md": {
    given: `${VOLUME}\nln -s /bin/true report.sh\nholdfast run volume.hf &`,
    standIns: { "rsync -a /srv/ /mnt/backup/": "true" },
  },
  "reference/backup.md": {
    given: `${VOLUME}\n${DATA_VOLUME}`,
    before: "const [dataset, greatestUsedId] = [await volume.dataset(), 2n ** 33n];",
  },
  "reference/command-line.md": { test: "apps/node/test/cli/command-page.long.test.ts" },
  "reference/damage.md": { given: `${VOLUME}\nholdfast put volume.hf ada 1815` },
  "reference/installing.md": {
    given: "ln -s ../node_modules .",
    leftOut: { "npm ": "npm run installs does that" },
  },
  "reference/open-volume.md": {
    given: `${VOLUME}\nfor name in orders index; do holdfast dataset create volume.hf $name; done`,
    before: `const handles = (await volume.datasets()).map(async (name) => [name, await volume.dataset(name)]);
const { orders, index, prices } = Object.fromEntries(await Promise.all(handles));`,
    argsOf: {
      "snapshots.mjs": "volume.hf",
      "through.mjs": `"$(
holdfast run volume.hf --json >member.json 2>member.log &
until [ -s member.json ]; do sleep 0.05; done
node -p 'require("./member.json").socket')"`,
    },
  },
  "reference/queues.md": {
    given: `node --input-type=module -e 'const db = await (await import("holdfast")).open("./data");
await (await db.queue("reports")).schedule("sweep", { everyMs: 60_000 })'`,
  },
  "reference/web-apps.md": { prints: ["1815"], leftOut: { defineNuxtConfig: "it needs Nuxt" } },
};
