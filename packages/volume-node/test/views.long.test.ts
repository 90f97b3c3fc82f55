/* Views, snapshots and `await using`, in code that takes a member or a client. The compiler checks this file too. */
import type { RemoteVolume } from "@holdfast/remote";
import { useWorkplace } from "@holdfast/workplace";
import { describe, expect, expectTypeOf, onTestFinished, test } from "vitest";
import type { Volume } from "../src/index.ts";
import { openPatientVolume } from "./patient-volume.ts";
import { all, clientOf, serve } from "./remote/stage.ts";

interface User {
  readonly born: number;
}

const place = useWorkplace();
let volumeCount = 0;

async function openMember(): Promise<Volume> {
  const volume = await openPatientVolume(await place.volume(`${(volumeCount += 1)}.hf`));
  onTestFinished(() => volume.close());
  return volume;
}

describe.each(["member", "client"])("on a %s", (kind) => {
  async function open() {
    const member = await openMember();
    const volume: Volume | RemoteVolume = kind === "member" ? member : await clientOf([await serve(member)]);
    const [main, other] = [await volume.dataset(), await volume.createDataset("other")];
    return { volume, main, other, users: main.as<User>("json"), notes: other.as("text") };
  }

  test("volume.batch takes views beside datasets", async () => {
    const { volume, other, users, notes } = await open();
    await notes.put("old", "x");

    await volume.batch([
      { dataset: users, key: "ada", value: { born: 1815 }, expiresMs: 3_600_000 },
      { dataset: notes, key: "old" },
      { dataset: other, key: "raw", value: Uint8Array.of(65) },
    ]);
    await volume.batch(["a", "b"].map((key) => ({ dataset: notes, key, value: key })));

    expect([await users.get("ada"), await users.lifetime("ada")]).toEqual([
      { born: 1815 },
      expect.objectContaining({ expiresAtMs: expect.any(Number) }),
    ]);
    expect(await notes.getMany(["old", "raw", "b"])).toEqual([undefined, "A", "b"]);
  });

  test("a batch with a value that its view cannot encode, or with a misspelled one, changes nothing", async () => {
    const { volume, users, notes } = await open();
    await notes.put("kept", "x");
    const first = { dataset: users, key: "ada", value: { born: 1815 } };

    // @ts-expect-error The view takes text.
    await expect(volume.batch([first, { dataset: notes, key: "kept", value: 1 }])).rejects.toThrow(TypeError);
    const misspelled = { dataset: notes, key: "kept", vaule: "y" };
    await expect(volume.batch([first, misspelled])).rejects.toThrow("vaule");

    expect([await users.count(), await notes.get("kept")]).toEqual([0, "x"]);
  });

  test("transaction.in takes the datasets and views of either kind of volume", async () => {
    const { volume, other, users, notes } = await open();
    await users.put("ada", { born: 1815 });

    await volume.transaction(async (transaction) => {
      const ada = await transaction.in(users).get("ada");
      expectTypeOf(ada).toEqualTypeOf<User | undefined>();
      transaction.in(other).put("born", String(ada?.born));
    });

    expect(await notes.get("born")).toBe("1815");
  });

  test("a snapshot has count and views", async () => {
    const { main, users } = await open();
    await users.put("ada", { born: 1815 });
    await main.snapshot("monday");
    await users.batch([
      { key: "ada" },
      { key: "alan", value: { born: 1912 } },
      { key: "grace", value: { born: 1906 } },
    ]);

    const then = main.at("monday").as<User>("json");

    expect([await main.at("monday").count(), await then.count({ prefix: "al" })]).toEqual([1, 0]);
    expect([await then.get("ada"), await then.getMany(["alan"])]).toEqual([{ born: 1815 }, [undefined]]);
    expect(await all(then.scan())).toEqual([{ key: "ada", value: { born: 1815 } }]);
  });

  test("await using ends the loop of a watcher", async () => {
    const { main, users } = await open();
    const steps: Promise<unknown>[] = [];

    {
      await using plain = main.watch();
      await using decoded = users.watch();
      await Promise.all([plain.ready, decoded.ready]);
      steps.push(plain.next(), decoded.next());
    }

    expect(await Promise.all(steps)).toMatchObject([{ done: true }, { done: true }]);
  });

  test.each(["from", "to"])("the error for an empty %j names it", async (bound) => {
    const { main } = await open();

    await expect(main.count({ [bound]: "" })).rejects.toMatchObject({
      code: "ERR_HOLDFAST_KEY_TOO_LONG",
      message: expect.stringContaining(`${bound}" is empty`),
    });
  });
});

test("await using ends the items of an owner", async () => {
  const volume = await openMember();
  const main = await volume.dataset();

  {
    await using owner = volume.itemOwner();
    await main.put("here", "1", { ephemeral: owner });
    expect(await main.count()).toBe(1);
  }

  expect(await main.get("here")).toBeUndefined();
});
