import { errorOf, type MemberProcess, useWorkplace } from "@holdfast/workplace";
import { beforeAll, describe, expect, test } from "vitest";

describe.each([
  { way: "alone", via: "volume at rest", isServed: false },
  { way: "through a running member", via: "local member", isServed: true },
])("a command $way", ({ via, isServed }) => {
  const place = useWorkplace();
  let url = "";
  let member: MemberProcess | undefined;

  beforeAll(async () => {
    url = await place.volume("volume.hf");
    if (isServed) member = await place.member(url);
  });

  test("puts a value and prints nothing; get prints the value as it is", async () => {
    expect(await place.succeed(["put", url, "ada", "1815"])).toBe("");

    expect(await place.succeed(["get", url, "ada"])).toBe("1815");
  });

  test("tells a missing key by exit code 3", async () => {
    const result = await place.run(["get", url, "nobody", "--json"]);

    expect(result).toMatchObject({ code: 3, stdout: "" });
    expect(errorOf(result)).toEqual({
      code: "ERR_HOLDFAST_NOT_FOUND",
      message: 'there is no key "nobody" in dataset "main"',
    });
  });

  test("creates and lists datasets, and scans a range of one", async () => {
    expect(await place.succeed(["dataset", "create", url, "people"])).toBe('created dataset "people"\n');
    const items = ["a", "b1", "b2", "c"].map((key) => JSON.stringify({ key, value: `${key}!` })).join("\n");
    await place.succeed(["import", url, "-", "--dataset", "people"], { input: items });

    const scan = (...args: readonly string[]): Promise<string> =>
      place.succeed(["scan", url, "--dataset", "people", ...args]);
    expect(await scan()).toBe("a\ta!\nb1\tb1!\nb2\tb2!\nc\tc!\n");
    expect(await scan("--from", "b1", "--to", "c", "--limit", "2", "--json")).toBe(
      '{"key":"b1","value":"b1!"}\n{"key":"b2","value":"b2!"}\n',
    );
    expect(await scan("--prefix", "b", "--reverse")).toBe("b2\tb2!\nb1\tb1!\n");
    expect(JSON.parse(await place.succeed(["dataset", "list", url, "--json"]))).toEqual({
      datasets: ["main", "people"],
    });
  });

  test("renames a dataset, and destroys it only with --yes", async () => {
    await place.succeed(["dataset", "create", url, "draft"]);
    await place.succeed(["put", url, "k", "1", "--dataset", "draft"]);

    const renamed = await place.succeed(["dataset", "rename", url, "draft", "final", "--json"]);
    expect(JSON.parse(renamed)).toEqual({ dataset: "final", formerName: "draft" });
    expect(await place.run(["get", url, "k", "--dataset", "draft"])).toMatchObject({ code: 3 });
    expect(await place.run(["dataset", "destroy", url, "final"])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("--yes"),
    });
    expect(await place.succeed(["dataset", "destroy", url, "final", "--yes"])).toBe(
      'destroyed dataset "final"\n',
    );
    expect(await place.run(["get", url, "k", "--dataset", "final"])).toMatchObject({ code: 3 });
  });

  test("shows the volume, its server and its members", async () => {
    const status = JSON.parse(await place.succeed(["status", url, "--json"]));

    const { rid } = (await member?.started) ?? {};
    expect(status).toMatchObject({
      url,
      label: "volume.hf",
      votes: 1,
      via,
      server: rid ?? "0000000000000000",
    });
    expect(status.members).toMatchObject(
      rid === undefined ? [] : [{ rid, isVoter: true, isConnected: true }],
    );
    expect(await place.succeed(["status", url])).toMatch(
      /^health {4}healthy\n(?:.+\n)+\nvolume {4}[0-9a-f]{16} "volume.hf" on .*\nserver /,
    );
  });
});

describe("one item", () => {
  const place = useWorkplace();
  let url = "";

  beforeAll(async () => {
    url = await place.volume("volume.hf", 256n << 20n);
    await place.member(url, ["--log-level", "error"]);
  });

  test("is told as a document with --json", async () => {
    expect(JSON.parse(await place.succeed(["put", url, "grace", "-", "--json"], { input: "1906" }))).toEqual({
      key: "grace",
      bytes: 4,
      dataset: "main",
    });

    expect(JSON.parse(await place.succeed(["get", url, "grace", "--json"]))).toEqual({
      key: "grace",
      value: "1906",
    });
  });

  test("is told as base64 when it is binary", async () => {
    const value = Uint8Array.from({ length: 256 }, (_, index) => index);
    await place.succeed(["put", url, "bytes", "-"], { input: value });

    expect(JSON.parse(await place.succeed(["get", url, "bytes", "--json"]))).toEqual({
      key: Buffer.from("bytes").toString("base64"),
      value: Buffer.from(value).toString("base64"),
      encoding: "base64",
    });
  });

  test("goes away together with others", async () => {
    await place.succeed(["import", url, "-"], { input: '{"key":"x","value":1}\n{"key":"y","value":2}\n' });

    expect(JSON.parse(await place.succeed(["del", url, "x", "y", "z", "--json"]))).toEqual({
      deleted: 2,
      dataset: "main",
    });
    expect(await place.run(["get", url, "x"])).toMatchObject({ code: 3 });
  });
});

describe("what no item can be is refused:", () => {
  const place = useWorkplace();
  let url = "";

  beforeAll(async () => {
    url = await place.volume("volume.hf", 256n << 20n);
    await place.member(url, ["--log-level", "error"]);
  });

  test.each([
    { what: "too long a key", key: "k".repeat(1025), told: "has 1025" },
    { what: "an empty key", key: "", told: "is empty" },
    { what: "a key of few letters and many bytes", key: "ü".repeat(513), told: "has 1026" },
  ])("$what", async ({ key, told }) => {
    const result = await place.run(["put", url, key, "value", "--json"]);

    expect(result).toMatchObject({ code: 2, stdout: "" });
    expect(errorOf(result)).toEqual({
      code: "ERR_HOLDFAST_KEY_TOO_LONG",
      message: `a key must have 1 to 1024 bytes, but this one ${told}`,
    });
  });

  test("a value of more than 1 MiB; one of 1 MiB is taken", async () => {
    const put = ["put", url, "long", "-"];
    const refused = await place.run(put, { input: "x".repeat(1_048_577), isNewProcess: true });

    expect(refused).toMatchObject({
      code: 2,
      stderr:
        "holdfast: a value has at most 1048576 bytes, this one has 1048577 (ERR_HOLDFAST_VALUE_TOO_LONG)\n",
    });
    expect(await place.run(["get", url, "long"])).toMatchObject({ code: 3 });
    await place.succeed(put, { input: "x".repeat(1_048_576) });
    expect(await place.succeed(["get", url, "long"])).toHaveLength(1_048_576);
  });

  test.each(["nothing", "n".repeat(100)])(
    "an item of the unknown dataset %s, by exit code 3",
    async (name) => {
      expect(await place.run(["put", url, "key", "value", "--dataset", name])).toMatchObject({
        code: 3,
        stdout: "",
        stderr: `holdfast: there is no dataset "${name}": check its name, or create it first (ERR_HOLDFAST_DATASET_UNKNOWN)\n`,
      });
    },
  );

  test("a dataset with an impossible name, and a second one with the same name", async () => {
    expect(await place.run(["dataset", "create", url, "no spaces"])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('"no spaces" cannot name a dataset'),
    });
    expect(await place.run(["dataset", "create", url, "main"])).toMatchObject({
      code: 1,
      stderr: 'holdfast: the dataset "main" already exists (ERR_HOLDFAST_DATASET_EXISTS)\n',
    });
  });
});
