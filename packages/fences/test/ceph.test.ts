/* The decisions of Ceph's fence, with stand-ins for `rbd` and `ceph`. `npm run soak -- replace-hosts` runs it on Ceph. */
import fs from "node:fs";
import { mkdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { delimiter } from "node:path";
import { useWorkplace } from "@holdfast/workplace";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { Blocklist } from "../src/ceph/blocklist.ts";
import { clientsAt } from "../src/ceph/bridge-clients.ts";
import { kernelClientOf } from "../src/ceph/kernel-client.ts";
import { RbdImage } from "../src/ceph/rbd-image.ts";
import { chooseFence } from "../src/fence-text.ts";
import { examineFence } from "../src/named-fence.ts";
import { ask, bridgedPlace, enrolled, writeScript } from "./fence-bench.ts";

const place = useWorkplace();

const FENCE = "ceph:rbd/volume";
const [OWN, DEAD] = ["127.0.0.1:0/11", "192.0.2.7:0/22"];

/** Prints the file that has the name of the subcommand, and fails without one. */
const STAND_IN = `shift; name=$1; [ "$1" = osd ] && name=$2
echo "$*" >> calls; cat "$name.answer"`;

const answer = (name: string, content: string | Buffer): Promise<void> =>
  writeFile(place.path(`${name}.answer`), content);
const watchers = (...addresses: string[]): Promise<void> =>
  answer("status", JSON.stringify({ watchers: addresses.map((address) => ({ address })) }));
const blocklist = (entries: Record<string, string>): Promise<void> =>
  answer("dump", JSON.stringify({ blocklist: entries }));
const calls = (): Promise<string> => readFile(place.path("calls"), "utf8");

beforeEach(async () => {
  for (const name of ["rbd", "ceph"]) await writeScript(place.path(name), STAND_IN);
  vi.stubEnv("PATH", place.directory + delimiter + process.env["PATH"]);
  await answer("export", Buffer.alloc(1 << 17));
  await answer("blocklist", "");
  await answer("diff", "");
  await watchers(OWN, "192.0.2.8:0/33");
  await blocklist({ [DEAD]: "2105-01-01T00:00:00.000000+0000" });
  await writeFile(place.path("calls"), "");
});
afterEach(() => void vi.unstubAllEnvs());

test("a member's tag has the clients at the address of its bridge", async () => {
  await watchers("192.0.2.8:0/33", "127.0.0.1:0/12", OWN);

  expect((await enrolled(FENCE)).tag).toBe(`ceph:${OWN},127.0.0.1:0/12`);
  expect(clientsAt(["2001:db8::1"], ["[2001:db8::1]:0/5", "[2001:db8::10]:0/6"])).toEqual([
    "[2001:db8::1]:0/5",
  ]);
});

test("an image that does not hold the volume is refused", async () => {
  await answer("export", Buffer.alloc(1 << 17, 1));

  await expect(enrolled(FENCE)).rejects.toThrow("name the image that the bridge serves");
});

test("a cut adds the client for ten years, finds it in the map, and then visits every object", async () => {
  const { isConfirmed } = await ask(await enrolled(FENCE), { tag: `ceph:${DEAD}` });

  expect(isConfirmed).toBe(true);
  expect(await calls()).toMatch(
    /osd blocklist add 192.0.2.7:0\/22 315360000\nosd dump .*\ndiff rbd\/volume .*\n$/,
  );
});

test.each([
  ["that ran without the fence", {}, "ran without"],
  ["that ran with another fence", { tag: `exec:${DEAD}` }, "ran without"],
  [
    "whose tag would cut off a whole address",
    { tag: "ceph:192.0.2.7:0/0" },
    "is not the address of a Ceph client",
  ],
  ["whose bridge lives on", { tag: `ceph:${DEAD},192.0.2.8:0/33` }, "192.0.2.8:0/33 still lives"],
  [
    "whose client a living member has, though its watch has lapsed",
    { tag: `ceph:${DEAD}`, isTagInUse: true },
    "still lives",
  ],
])("nothing is cut or confirmed for a member %s", async (_, target, reason) => {
  const found = await ask(await enrolled(FENCE), target);

  expect(found).toMatchObject({ isConfirmed: false, detail: expect.stringContaining(reason) });
  expect(found.isSpared).toBe(reason.includes("still lives"));
  expect(await calls()).not.toContain("blocklist");
});

test.each([
  ["the map lacks the entry", () => blocklist({})],
  [
    "the entry ends within an hour",
    () => blocklist({ [DEAD]: new Date(Date.now() + 3_600_000).toISOString() }),
  ],
  ["an object does not answer", () => rm(place.path("diff.answer"))],
])("a cut is not confirmed if %s", async (_, spoil) => {
  await spoil();

  expect(await ask(await enrolled(FENCE), { tag: `ceph:${DEAD}` })).toMatchObject({ isConfirmed: false });
});

test("a member does not write through a restarted bridge, and is told when its own is on the blocklist", async () => {
  const { checkTag } = await enrolled(FENCE);
  const same = await checkTag?.();
  await watchers(OWN, "127.0.0.1:0/12");
  const restarted = await checkTag?.();
  await watchers();
  await blocklist({ [OWN]: "2105-01-01T00:00:00.000000+0000" });
  const fenced = await checkTag?.();
  await rm(place.path("status.answer"));

  expect([same, restarted, fenced, await checkTag?.()]).toMatchObject([
    "holds",
    { code: "ERR_HOLDFAST_DEVICE_WRITE" },
    { code: "ERR_HOLDFAST_DEVICE_FENCED" },
    "unknown",
  ]);
});

test("an examination finds an exclusive lock and a bridge that Ceph does not list, and adds no entry", async () => {
  await answer("info", JSON.stringify({ features: ["layering", "exclusive-lock"] }));
  const locked = await examineFence(FENCE, await bridgedPlace());
  await watchers(DEAD);

  expect(locked.map(({ remedy }) => remedy)).toEqual([undefined, expect.stringContaining("--image-shared")]);
  expect(await examineFence(FENCE, await bridgedPlace())).toMatchObject([
    { remedy: expect.stringContaining("restart the bridge") },
  ]);
  expect(await calls()).not.toContain("blocklist");
});

test("a mapped image must be the named one, and have a kernel client of its own", async () => {
  const sysfs = place.path("sys");
  const map = async (id: number, files: Record<string, string>): Promise<void> => {
    await mkdir(`${sysfs}/bus/rbd/devices/${id}`, { recursive: true });
    for (const [name, text] of Object.entries(files))
      await writeFile(`${sysfs}/bus/rbd/devices/${id}/${name}`, `${text}\n`);
  };
  const client = (spec = "rbd/volume", number = "252:0"): Promise<string> =>
    kernelClientOf({ number, spec }, sysfs);
  await mkdir(`${sysfs}/dev/block`, { recursive: true });
  await symlink("../../devices/rbd/0/block/rbd0", `${sysfs}/dev/block/252:0`);
  await map(0, { pool: "rbd", name: "volume", client_addr: DEAD });

  expect(await client()).toBe(DEAD);
  await expect(client("rbd/other")).rejects.toThrow("write ceph:rbd/volume");
  await expect(client("rbd/volume", "8:0")).rejects.toThrow("as a mapped RBD image");
  await map(0, { config_info: "192.0.2.1:6789 name=a,key=client.a rbd volume -" });
  await expect(client()).rejects.toThrow("noshare");
  await map(0, { config_info: "192.0.2.1:6789 name=a,key=client.a,noshare rbd volume -" });
  expect(await client()).toBe(DEAD);
  await map(1, { client_addr: DEAD });
  await expect(client()).rejects.toThrow("noshare");
});

test.each(["EPERM", "EACCES"])(
  "a member starts although Linux refuses the options of a mapping with %s",
  async (code) => {
    const sysfs = place.path(`sys-${code}`);
    for (const folder of ["dev/block", "bus/rbd/devices/0"])
      await mkdir(`${sysfs}/${folder}`, { recursive: true });
    await symlink("../../devices/rbd/0/block/rbd0", `${sysfs}/dev/block/252:0`);
    for (const [name, text] of Object.entries({ pool: "rbd", name: "volume", client_addr: OWN }))
      await writeFile(`${sysfs}/bus/rbd/devices/0/${name}`, `${text}\n`);
    const spy = vi.spyOn(fs.promises, "readFile").mockImplementation(async (path) => {
      if (typeof path !== "string" || path.endsWith("/config_info"))
        throw Object.assign(new Error(code), { code });
      return fs.readFileSync(path, "utf8");
    });
    syncBuiltinESMExports();
    onTestFinished(() => {
      spy.mockRestore();
      syncBuiltinESMExports();
    });

    expect(await kernelClientOf({ number: "252:0", spec: "rbd/volume" }, sysfs)).toBe(OWN);
    expect(spy).toHaveBeenCalledWith(expect.stringContaining("config_info"), "utf8");
  },
);

test("a host whose kernel client is on the blocklist is told at its next opening that it is fenced", async () => {
  const sysfs = place.path("fenced-sys");
  for (const folder of ["dev/block", "bus/rbd/devices/0"])
    await mkdir(`${sysfs}/${folder}`, { recursive: true });
  await symlink("../../devices/rbd/0/block/rbd0", `${sysfs}/dev/block/252:0`);
  for (const [name, text] of Object.entries({ pool: "rbd", name: "volume", client_addr: DEAD }))
    await writeFile(`${sysfs}/bus/rbd/devices/0/${name}`, `${text}\n`);
  const { device, signal } = await bridgedPlace();
  const mapped = Object.create(device, { url: { value: "/dev/rbd0" }, identity: { value: "disk:252:0" } });
  const fence = new Blocklist(new RbdImage(chooseFence(FENCE).setting), mapped, sysfs);

  await expect(fence.enrol(signal)).rejects.toMatchObject({ code: "ERR_HOLDFAST_DEVICE_FENCED" });
});
