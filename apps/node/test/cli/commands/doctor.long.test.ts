/*
 * `holdfast doctor` on real files. What it finds on faulty disks is in volume/doctor/meeting.test.ts.
 */
import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { digestOf, errorOf, type Result, unpackFixture, useWorkplace } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { checkVolume } from "../../../src/index.ts";

const place = useWorkplace();

const FIXTURES = new URL("../../../../../packages/member/test/fixtures/", import.meta.url);

/** The bytes of blocks 80 to 111. */
const [CARDS_START, CARDS_END] = [80 * 4096, 112 * 4096];

const UNSHARE = ["--map-root-user", "--mount", "--uts"];
const hasNamespaces = spawnSync("unshare", [...UNSHARE, "true"]).status === 0;

/** Runs a doctor with a name and a boot id of its own. */
async function doctorOn(name: string, args: readonly string[]): Promise<Result> {
  await writeFile(place.path(name), randomUUID());
  const boot = `hostname ${name} && mount --bind ${name} /proc/sys/kernel/random/boot_id && exec "$@"`;
  return await place.run(["doctor", ...args], { within: ["unshare", ...UNSHARE, "sh", "-c", boot, "sh"] });
}

/** A disk that other programs keep busy may really be slow, so that finding is left out. */
function findingsOf({ stdout }: Result): readonly string[] {
  const { findings }: { findings: readonly Record<string, string>[] } = JSON.parse(stdout);
  return findings
    .filter(({ subject, status }) => subject !== "disk" && status !== "ok")
    .map(({ status, subject, message, remedy }) => `${status} ${subject}: ${message}; ${remedy}`);
}

test.for(["format-1.br", "format-2.br", "this release"])(
  "doctor changes only hints of a volume of %s",
  async (source) => {
    const isOld = source.endsWith(".br");
    const url = isOld ? place.path(`${source}.hf`) : await place.volume("new.hf", 16n << 20n);
    if (isOld) await unpackFixture(new URL(source, FIXTURES), url);
    const before = await readFile(url);

    const result = await place.run(["doctor", url, "--hosts", "1", "--json"]);

    const after = await readFile(url);
    expect(findingsOf(result)).toEqual([]);
    expect(after.equals(before)).toBe(false);
    before.copy(after, CARDS_START, CARDS_START, CARDS_END);
    expect(after.equals(before)).toBe(true);
  },
);

test.runIf(hasNamespaces)(
  "two hosts examine a volume in use, whose server stays (needs namespaces)",
  async () => {
    const url = await place.volume("used.hf", 16n << 20n);
    // Times under which a busy machine causes no election either.
    await place.member(url, ["--timing", "50"]);
    await using volume = await openPatientVolume(url, { listen: false });
    const { term } = await volume.status();

    const results = await Promise.all(
      ["one", "two"].map((name) => doctorOn(name, [url, "--wait", "600", "--fence", "none", "--json"])),
    );

    for (const result of results)
      expect(findingsOf(result).filter((finding) => !finding.startsWith("unknown clocks"))).toEqual([
        expect.stringMatching(/^unknown network: not examined: no port was opened .* --listen auto$/),
      ]);
    expect(results.map(({ stdout }) => JSON.parse(stdout).hosts)).toMatchObject([
      [{ name: "one", address: "" }, { name: "two" }],
      [{ name: "two" }, { name: "one" }],
    ]);
    expect(await volume.status()).toMatchObject({ term, members: { length: 2 } });
    expect(await checkVolume(url)).toMatchObject({ isSound: true, warningCount: 0 });
  },
);

test("a doctor that stays alone calls nothing between hosts fine, and exits with 6", async () => {
  const url = await place.volume("alone.hf", 16n << 20n);

  const { code, stdout, stderr } = await place.run(["doctor", url, "--wait", "1"]);

  expect({ code, stderr }).toEqual({ code: 6, stderr: "waiting up to 1 s for doctor on 1 other host\n" });
  expect(stdout).toMatch(
    /^PROBLEM  sharing  only 1 of 2 hosts took part.*\n {18}If .*\n {9}to do {4}if it did not run/,
  );
  expect(stdout).toMatch(/^unknown  network  not examined/m);
  expect(stdout).toMatch(/^unknown  clocks   not examined/m);
  expect(stdout).toMatch(/^PROBLEM  fence    there is none/m);
});

test("a port that another program has, and a fence that cannot run, are problems with remedies", async () => {
  const url = await place.volume("wrong.hf", 16n << 20n);
  const other = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  await once(other, "listening");
  const listen = `tls://127.0.0.1:${(other.address() as AddressInfo).port}`;

  const result = await place
    .run(["doctor", url, "--hosts", "1", "--listen", listen, "--fence", "exec:./absent", "--json"])
    .finally(() => other.close());

  expect(result.code).toBe(6);
  expect(findingsOf(result)).toEqual([
    expect.stringMatching(/^problem network: cannot listen at .*; stop the program that has this port/),
    expect.stringMatching(
      /^problem fence: .*absent is not a file that this process may execute; check the path/,
    ),
  ]);
});

test("a member of the volume that has the port answers in the doctor's place", async () => {
  const url = await place.volume("port.hf", 16n << 20n);
  await using volume = await openPatientVolume(url, { listen: "tls://127.0.0.1:0" });
  const address = (await volume.status()).members[0]?.address ?? "";

  const result = await place.run(["doctor", url, "--hosts", "1", "--listen", address, "--json"]);

  expect(findingsOf(result)).toEqual([]);
  expect(JSON.parse(result.stdout).hosts).toMatchObject([{ address }]);
});

test.runIf(spawnSync("nbdkit", ["--version"]).status === 0)(
  "a disk that refuses writes is a problem, and nothing else is called fine (needs nbdkit)",
  async () => {
    await place.volume("failing.hf", 16n << 20n);
    const doctor = `"$node" "$main" doctor "nbd+unix:///?socket=$unixsocket" --fence none`;

    const { code, stdout } = await place.shell(
      `nbdkit -U - --filter=error file failing.hf error=EIO error-pwrite-rate=100% --run '${doctor}'`,
    );

    expect(code).toBe(6);
    expect(stdout.match(/^\w+ +\w+/gm)?.map((line) => line.replace(/ +/, " "))).toEqual([
      "unknown sharing",
      "unknown network",
      "PROBLEM disk",
      "unknown clocks",
      "ok fence",
      "result 1",
    ]);
  },
);

test("a disk without a volume is not written, and the error has the mkfs line", async () => {
  const url = place.path("foreign.img");
  await writeFile(url, Buffer.alloc(16 << 20, "data"));
  const digest = await digestOf(url);

  const result = await place.run(["doctor", url, "--json"]);

  expect(result.code).toBe(1);
  expect(errorOf(result)).toEqual({
    code: "ERR_HOLDFAST_NOT_A_VOLUME",
    message: expect.stringContaining(`run "holdfast mkfs ${url}"`),
  });
  expect(await digestOf(url)).toBe(digest);
});

test("a disk with other data is not written, although the last block of a former volume is still there", async () => {
  const url = await place.volume("reused.hf", 16n << 20n);
  await writeFile(url, Buffer.alloc(1 << 20, "data"), { flag: "r+" });
  const digest = await digestOf(url);

  const result = await place.run(["doctor", url, "--hosts", "1", "--json"]);

  expect(errorOf(result)).toMatchObject({ code: "ERR_HOLDFAST_NOT_A_VOLUME" });
  expect(await digestOf(url)).toBe(digest);
});

test("HOLDFAST_FENCE=none is no missing fence", async () => {
  await place.volume("unfenced.hf", 16n << 20n);

  const { stdout } = await place.shell('HOLDFAST_FENCE=none "$node" "$main" doctor unfenced.hf --wait 1');

  expect(stdout).toMatch(/^ok {7}fence {4}none, as asked/m);
});

test("SIGINT ends the wait for other hosts", async () => {
  const doctor = place.spawn(["doctor", await place.volume("ended.hf", 16n << 20n), "--wait", "3600"]);
  await once(doctor.stderr ?? doctor, "data");

  doctor.kill("SIGINT");

  expect(await once(doctor, "exit")).toEqual([130, null]);
});
