/* A shared disk is one database, whichever host opens it. A host is a process with a name and a device path of its own. */
import { mkdir, symlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { keepDefaultTimes, newFolder, Program } from "@holdfast/workplace";
import { describe, expect, onTestFinished, test } from "vitest";
import { openHere } from "../stage.ts";
import { hasTools, nbdDisk } from "../waits/disks.ts";
import { CONFLICT } from "./later.ts";

/** Whoever waits for the silence of a claim, or for the lease of a lock, outlasts the test. */
const [EVERY_MS, LEASE_MS] = [86_400_000, 600_000];

async function cluster() {
  const place = dirname(await newFolder());
  const [address, disk] = [join(place, "copies"), await nbdDisk(place, undefined)];
  onTestFinished(async () => void (await disk.end()));

  /** Resolves when the host has opened the disk, and has run `text`. */
  async function host(name: string, role: "with the option" | "without it", text = "") {
    const socket = join(place, name, "disk.sock");
    if ((await mkdir(dirname(socket), { recursive: true })) !== undefined)
      await symlink(join(place, "disk.sock"), socket);
    const backup =
      role === "with the option" ? { address, everyMs: EVERY_MS, closeTimeoutMs: LEASE_MS } : undefined;
    const program = new Program(
      `nbd+unix:///?socket=${socket}`,
      `const db = await open(folder, ${JSON.stringify({ backup, volume: { lockLeaseMs: LEASE_MS } })});
      ${text}
      console.log("done");
      await new Promise((resolve) => process.stdin.on("end", resolve).resume());
      await db.close();`,
      {
        before: `(await import("node:os")).default.hostname = () => "${name}";
          (await import("node:module")).syncBuiltinESMExports();`,
      },
    );
    expect(await program.line()).toBe("done");
    return {
      freeze: () => program.child.kill("SIGSTOP"),
      async close() {
        program.child.stdin?.end();
        expect(await program.exit()).toBe(0);
      },
    };
  }

  const restored = async () => await openHere(await newFolder(), { backup: { address, restoreOnly: true } });
  return { address, host, restored };
}

const put = (key: string): string => `await db.put("${key}", true);`;
const send = (key: string): string => `${put(key)} await db.flushBackup();`;

describe.skipIf(!hasTools)("on a shared disk", () => {
  test("a host that starts after a power failure waits neither for the silence of another host, nor for its locks", async () => {
    keepDefaultTimes();
    const { host, restored } = await cluster();
    const first = await host("first", "with the option", `await db.lock("printer"); ${send("before")}`);
    await (await host("second", "with the option")).close();
    first.freeze();

    await host("second", "with the option", send("after"));

    expect(await (await restored()).getMany(["before", "after"])).toEqual([true, true]);
  });

  test("a new host without the option sends its writes, and releases the address", async () => {
    const { address, host } = await cluster();
    await (await host("first", "with the option", send("before"))).close();

    await (await host("second", "without it", put("after"))).close();

    const successor = await openHere(await newFolder(), { backup: { address, handOver: true } });
    expect(await successor.getMany(["before", "after"])).toEqual([true, true]);
  });

  test("a laptop is refused while all hosts are closed, and a new host with another device path is not", async () => {
    const { address, host, restored } = await cluster();
    await (await host("first", "with the option", send("before"))).close();

    await expect(openHere(await newFolder(), { backup: address })).rejects.toMatchObject(CONFLICT);
    await (await host("second", "with the option", send("after"))).close();

    expect(await (await restored()).getMany(["before", "after"])).toEqual([true, true]);
  });
});
