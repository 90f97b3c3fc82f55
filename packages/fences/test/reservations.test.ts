/* The fence "reservations", on stand-ins for its tools. `npm run soak -- reservations` runs it on a real target. */
import { mkdir, open, stat, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { type FenceTarget, hexId, UNKNOWN_PROCESS } from "@holdfast/environment/internal";
import { useWorkplace } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import { keyOfBoot } from "../src/reservations/boot-key.ts";
import { findWriters } from "../src/reservations/file-writers.ts";
import { diskAt } from "../src/reservations/host-disk.ts";
import { NvmeDisk } from "../src/reservations/nvme-disk.ts";
import {
  DiskReservationFence,
  type Obstacle,
  REGISTRATIONS_MAX,
} from "../src/reservations/reservation-fence.ts";
import type { ReservedDisk } from "../src/reservations/reserved-disk.ts";
import { ScsiDisk } from "../src/reservations/scsi-disk.ts";
import { failed, printed, ReservingStorage } from "./reserving-storage.ts";

const { signal } = new AbortController();
const DEAD: FenceTarget = { rid: 7n, address: "", process: UNKNOWN_PROCESS, reason: "evicted" };
const DRAIN_MS = 30_000;
const OLD_WRITER: Obstacle = { problem: "it is open for writing in process 12", remedy: "end process 12" };
const FENCED = { code: "ERR_HOLDFAST_DEVICE_FENCED" };

/** One boot of a host. */
class Boot {
  readonly key: bigint;
  readonly sleptMs: number[] = [];
  obstacle: Obstacle | undefined;
  onSleep: () => unknown = () => {};
  readonly #fence: DiskReservationFence;

  constructor(disk: ReservedDisk, bootId: string) {
    this.key = keyOfBoot(bootId);
    const whileUnwritten = async (action: () => Promise<void>): Promise<Obstacle | undefined> => {
      if (this.obstacle === undefined) await action();
      return this.obstacle;
    };
    const sleep = async (ms: number): Promise<void> => {
      this.sleptMs.push(ms);
      await this.onSleep();
    };
    const host = { key: this.key, checkSight: () => Promise.resolve(), whileUnwritten, sleep };
    this.#fence = new DiskReservationFence(disk, host, DRAIN_MS);
  }

  enrol(): Promise<string> {
    return this.#fence.enrol(signal);
  }

  cut({ key }: Pick<Boot, "key">, target: FenceTarget = DEAD): Promise<string> {
    return this.#fence.cut(hexId(key), target, signal);
  }

  async examine(): Promise<readonly string[]> {
    return (await this.#fence.examine(signal)).map(
      ({ remedy, text }) => `${remedy === undefined ? "ok" : "warning"}: ${text}`,
    );
  }
}

describe.each([
  ["SCSI", (storage: ReservingStorage, host: string) => new ScsiDisk("/dev/x", storage.sgPersist(host))],
  ["NVMe", (storage: ReservingStorage, host: string) => new NvmeDisk("/dev/x", 1, storage.nvme(host))],
])("%s", (_kind, diskOf) => {
  async function twoHosts(traits: Partial<ReservingStorage> = {}): Promise<{
    readonly storage: ReservingStorage;
    readonly a: Boot;
    readonly b: Boot;
    readonly boot: (host: string, bootId: string) => Boot;
  }> {
    const storage = Object.assign(new ReservingStorage(), traits);
    const boot = (host: string, bootId: string): Boot => new Boot(diskOf(storage, host), bootId);
    const [a, b] = [boot("a", "a1"), boot("b", "b1")];
    await Promise.all([a.enrol(), b.enrol()]);
    return { storage, a, b, boot };
  }

  test("hosts that start together may write, no other host may, and that outlasts a restart of the storage", async () => {
    const { storage, a } = await twoHosts();

    expect(["a", "b", "c"].map((host) => storage.takesWritesOf(host))).toEqual([true, true, false]);
    expect(await a.enrol()).toBe(hexId(a.key));
    expect(storage.isPersistent).toBe(true);
  });

  test("a cut with an abort is confirmed at once", async () => {
    const { storage, a, b } = await twoHosts();

    expect(await a.cut(b)).toContain("aborted");

    expect([storage.takesWritesOf("b"), a.sleptMs]).toEqual([false, []]);
  });

  test("a disk that cannot abort gets time for the writes that it has accepted", async () => {
    const { storage, a, b } = await twoHosts({ canAbort: false });
    a.onSleep = () => expect(storage.takesWritesOf("b")).toBe(false);

    await a.cut(b);

    expect(a.sleptMs).toEqual([DRAIN_MS]);
  });

  test("a key that is gone already gets that time too, since nothing says that its commands were aborted", async () => {
    const { storage, a, b } = await twoHosts();
    storage.keys.delete("b");

    await a.cut(b);

    expect(a.sleptMs).toEqual([DRAIN_MS]);
  });

  test("a disk that only says that it has preempted a key confirms nothing", async () => {
    const { a, b } = await twoHosts({ ignoresPreemptions: true });

    await expect(a.cut(b)).rejects.toThrow("still has key");
  });

  test("of two hosts that fence each other, one wins", async () => {
    const { storage, a, b } = await twoHosts();

    const ends = await Promise.allSettled([a.cut(b), b.cut(a)]);

    expect(ends).toMatchObject([{ status: "fulfilled" }, { reason: FENCED }]);
    expect([storage.takesWritesOf("a"), storage.takesWritesOf("b")]).toEqual([true, false]);
  });

  test("a key that is in use, 0 or of other software is never preempted", async () => {
    const { storage, a, b } = await twoHosts();

    await expect(a.cut(a)).rejects.toThrow("a running member uses");
    await expect(a.cut(b, { ...DEAD, isTagInUse: true })).rejects.toThrow("a running member uses");
    for (const key of [0n, 1n]) await expect(a.cut({ key })).rejects.toThrow("not the key of a boot");

    expect(storage.keys.size).toBe(2);
  });

  test("a host that has restarted replaces its key, and is spared when its former boot is fenced", async () => {
    const { storage, a, b, boot } = await twoHosts();
    const restarted = boot("b", "b2");

    await restarted.enrol();
    await a.cut(b);

    expect([...storage.keys.values()]).toEqual([a.key, restarted.key]);
  });

  test("a further process of a registered boot joins those that write", async () => {
    const { b } = await twoHosts();
    b.obstacle = OLD_WRITER;

    expect(await b.enrol()).toBe(hexId(b.key));
  });

  test("a new process on a fenced host lets no old write through, and names the way out", async () => {
    const { storage, a, b } = await twoHosts();
    await a.cut(b);
    b.obstacle = OLD_WRITER;

    await expect(b.enrol()).rejects.toMatchObject({
      ...FENCED,
      message: expect.stringContaining("end process 12"),
    });
    expect([storage.takesWritesOf("b"), b.sleptMs.length]).toEqual([false, REGISTRATIONS_MAX - 1]);

    b.onSleep = () => (b.obstacle = undefined);
    await b.enrol();
    expect(storage.takesWritesOf("b")).toBe(true);
  });

  test("a key of a former connection does not count as this host's", async () => {
    const { storage, boot } = await twoHosts();

    await boot("b again", "b1").enrol();

    expect(storage.takesWritesOf("b again")).toBe(true);
  });

  test("storage that has lost its keys confirms nothing, until this host has registered again", async () => {
    const { storage, a, b } = await twoHosts({ canPersist: false, canAbort: false });
    a.onSleep = () => storage.forget();

    await expect(a.cut(b)).rejects.toMatchObject(FENCED);
    await expect(a.cut(b)).rejects.toThrow("restart all members of this host");

    a.onSleep = () => {};
    await a.enrol();
    await a.cut(b);
    expect(storage.takesWritesOf("b")).toBe(false);
  });

  test("a reservation that has ended is taken again before a cut", async () => {
    const { storage, a, b } = await twoHosts();
    storage.type = 0;

    await a.cut(b);

    expect(storage.takesWritesOf("b")).toBe(false);
  });

  test.each([
    ["key 000000000000002a", (storage: ReservingStorage) => storage.keys.set("b", 42n)],
    ["a reservation", (storage: ReservingStorage) => (storage.type = 2)],
  ])("a disk with %s of other software is left alone", async (what, intrude) => {
    const { storage, a, b, boot } = await twoHosts();
    intrude(storage);
    storage.changesCount = 0;

    await expect(a.cut(b)).rejects.toThrow(`${what} of other software`);
    await expect(boot("c", "c1").enrol()).rejects.toThrow(`${what} of other software`);

    expect(storage.changesCount).toBe(0);
  });

  test("an examination changes nothing, and warns of a reservation that is missing or would be forgotten", async () => {
    const { storage, a } = await twoHosts({ canPersist: false });
    Object.assign(storage, { type: 0, changesCount: 0 });

    expect(await a.examine()).toEqual([
      "ok: /dev/x has reservations; registered keys: 2; this boot is among them",
      expect.stringMatching(/^warning: .* is not reserved/),
      expect.stringMatching(/^warning: .* forgets its reservation/),
    ]);
    expect(storage.changesCount).toBe(0);
  });
});

test("a SCSI command is repeated after a unit attention, but not for ever", async () => {
  const storage = Object.assign(new ReservingStorage(), { attentionsCount: 3 });
  const disk = new ScsiDisk("/dev/x", storage.sgPersist("a"));

  expect(await disk.read(signal)).toEqual({ keys: [], reservation: "none" });

  storage.attentionsCount = Infinity;
  await expect(disk.read(signal)).rejects.toThrow("Unit attention");
});

test.each<Partial<ReservingStorage>>([
  { nvmeVersion: "1.16" },
  { hasLongHostIds: false },
  { hasLongHostIds: false, supportsLongHostIds: false },
  { nvmeVersion: "2.13", hasLongHostIds: false, supportsLongHostIds: false },
])("NVMe keys are read with %o", async (traits) => {
  const storage = Object.assign(new ReservingStorage(), traits);
  storage.keys.set("a", keyOfBoot("a1"));

  expect((await new NvmeDisk("/dev/x", 1, storage.nvme("a")).read(signal)).keys).toEqual([keyOfBoot("a1")]);
});

test.each(["2.12", "3.0"])(
  "with nvme-cli %s a host finds the key that it has registered",
  async (nvmeVersion) => {
    const disk = new NvmeDisk("/dev/x", 1, Object.assign(new ReservingStorage(), { nvmeVersion }).nvme("a"));

    await disk.register(keyOfBoot("a1"), signal);

    expect((await disk.read(signal)).keys).toEqual([keyOfBoot("a1")]);
  },
);

test("a list of keys that is cut off or unknown is refused, since a missing key would count as fenced", async () => {
  const storage = new ReservingStorage();
  for (let host = 0; host < 64; host += 1) storage.keys.set(`${host}`, keyOfBoot(`${host}`));
  const outputs = ["", "  PR generation=0x4, 2 registered reservation keys follow:\n    0x1\n"];
  const disks = [
    new NvmeDisk("/dev/x", 1, storage.nvme("0")),
    ...outputs.map((output) => new ScsiDisk("/dev/x", () => Promise.resolve(printed(output)))),
  ];

  for (const disk of disks)
    await expect(disk.read(signal)).rejects.toThrow("incomplete or has an unknown form");
});

test("a process without the right to send such commands is told so", async () => {
  const refusal = failed(51, "PR in (Read keys): Operation not permitted");

  await expect(new ScsiDisk("/dev/x", () => Promise.resolve(refusal)).read(signal)).rejects.toThrow(
    "run as root",
  );
});

test("the key of a boot never changes: hosts of different releases must agree on the mark", () => {
  expect(hexId(keyOfBoot("abc"))).toBe("4846ba7816bf8f01");
});

describe.skipIf(process.platform !== "linux")("on this host", () => {
  const place = useWorkplace();

  test("a process counts as a writer while it has the file open for writing", async () => {
    const path = place.path("written");
    await writeFile(path, "");
    const { dev, ino } = await stat(path, { bigint: true });
    const writersWith = async (flags: string): Promise<readonly number[]> => {
      const file = await open(path, flags);
      const { pids } = await findWriters((facts) => facts.dev === dev && facts.ino === ino).finally(() =>
        file.close(),
      );
      return pids;
    };

    expect(await writersWith("r+")).toEqual([process.pid]);
    expect(await writersWith("r")).toEqual([]);
  });

  test.each([
    ["sda/sda1/partition", "1", "the rest of sda"],
    ["dm-0/dm/uuid", "mpath-3600", "dm-multipath"],
    ["vda/size", "8", "neither a SCSI nor an NVMe disk"],
  ])("a disk with %s in /sys is refused", async (attribute, text, reason) => {
    const path = place.path(attribute);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, text);

    await expect(diskAt("/dev/x", dirname(path).replace(/\/dm$/, ""))).rejects.toThrow(reason);
  });
});
