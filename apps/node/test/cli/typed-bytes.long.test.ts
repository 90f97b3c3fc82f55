import { type MemberProcess, useWorkplace } from "@holdfast/workplace";
import { beforeAll, describe, expect, test } from "vitest";

/** "café" and "cafè" as an old terminal, or an archive of Latin-1 names, gives them. */
const LATIN1 = { first: String.raw`$'caf\xe9'`, second: String.raw`$'caf\xe8'` };

describe.each([
  { way: "alone", isServed: false },
  { way: "through a running member", isServed: true },
])("bytes in a call $way", ({ isServed }) => {
  const place = useWorkplace();
  let member: MemberProcess | undefined;

  beforeAll(async () => {
    const url = await place.volume("v.hf");
    if (isServed) member = await place.member(url, ["--log-level", "error"]);
  });

  test("two keys that differ in a byte that is no UTF-8 are two keys, and values keep such bytes", async () => {
    const result = await place.shell(`
      set -e
      holdfast put v.hf ${LATIN1.first} $'\\xfcber'
      holdfast put v.hf ${LATIN1.second} second
      holdfast get v.hf ${LATIN1.first} | od -An -tx1
      holdfast scan v.hf --json
    `);

    expect(result).toMatchObject({ code: 0, stderr: "" });
    expect(result.stdout.split("\n")).toEqual([
      " fc 62 65 72",
      '{"key":"Y2Fm6A==","value":"c2Vjb25k","encoding":"base64"}',
      '{"key":"Y2Fm6Q==","value":"/GJlcg==","encoding":"base64"}',
      "",
    ]);
    expect(member?.child.exitCode ?? null).toBeNull();
  });
});

describe("words of a call", () => {
  const place = useWorkplace();

  beforeAll(async () => {
    await place.member(await place.volume("v.hf"), ["--log-level", "error"]);
  });

  test("keys are given and printed in hex or base64 on demand", async () => {
    const result = await place.shell(`
      set -e
      holdfast put v.hf --key-encoding hex 636166E9 text --json
      holdfast get v.hf --key-encoding base64 Y2Fm6Q==
      echo
      holdfast scan v.hf --key-encoding hex --from 63 --to 64
      holdfast del v.hf --key-encoding base64 Y2Fm6Q==
      holdfast get v.hf ${LATIN1.first}
    `);

    expect(result).toMatchObject({
      code: 3,
      stdout: '{"key":"Y2Fm6Q==","encoding":"base64","bytes":4,"dataset":"main"}\ntext\n636166e9\ttext\n',
      stderr: 'holdfast: there is no key 636166e9 (hex) in dataset "main" (ERR_HOLDFAST_NOT_FOUND)\n',
    });
  });

  test("U+FFFD that was typed is a letter as any other", async () => {
    await place.succeed(["put", "v.hf", "a\uFFFD", "\uFFFD!"], { isNewProcess: true });

    expect(await place.succeed(["scan", "v.hf", "--prefix", "a\uFFFD"], { isNewProcess: true })).toBe(
      "a\uFFFD\t\uFFFD!\n",
    );
  });

  test("files are found by names that are no UTF-8, and numbers stand behind prefixes that are none", async () => {
    const result = await place.shell(`
      set -e
      echo '{"x":1}' > ${LATIN1.first}
      holdfast import v.hf ${LATIN1.first} --number $'\\xff/' --json > /dev/null
      holdfast export v.hf ${LATIN1.second}
      grep -c base64 ${LATIN1.second}
    `);

    expect(result).toMatchObject({ code: 0, stdout: expect.stringMatching(/\n1\n$/) });
  });

  test.each([
    {
      call: `get ${LATIN1.first} key`,
      what: "the url",
      remedy: "name the volume by a link with another name",
    },
    { call: `get v.hf key --dataset ${LATIN1.first}`, what: "--dataset" },
    { call: `dataset create v.hf ${LATIN1.first}`, what: "the name" },
    { call: `mkfs new.hf --size 16M --label ${LATIN1.first}`, what: "--label" },
    { call: `run v.hf --name ${LATIN1.first}`, what: "--name" },
    { call: `import v.hf - --key ${LATIN1.first}`, what: "--key" },
  ])("what is text is refused when it is no UTF-8: holdfast $call", async ({ call, what, remedy }) => {
    const result = await place.shell(`holdfast ${call}`);

    expect(result).toMatchObject({
      code: 2,
      stderr: `holdfast: ${what} has the byte 0xe9, which is not UTF-8: ${remedy ?? "write it in UTF-8"} (ERR_HOLDFAST_USAGE)\n`,
    });
  });

  test("where the system does not tell what was typed, a damaged word is refused and hex is the way", async () => {
    const result = await place.shell(`
      holdfast() { "$node" --title=holdfast "$main" "$@"; }
      holdfast put v.hf ${LATIN1.first} damaged
      holdfast put v.hf --key-encoding hex 636166E9 whole && holdfast scan v.hf --key-encoding hex --prefix 636166
    `);

    expect(result).toMatchObject({ code: 0, stdout: "636166e9\twhole\n" });
    expect(result.stderr).toMatch(
      /^holdfast: the word "caf\uFFFD" contains either invalid UTF-8 or U\+FFFD, .* with --key-encoding, .*\(ERR_HOLDFAST_USAGE\)\n$/,
    );
  });

  test.each([
    { encoding: "hex", key: "abc" },
    { encoding: "hex", key: "xy" },
    { encoding: "base64", key: "YQ" },
  ])("a key that is not whole bytes in $encoding is refused: $key", async ({ encoding, key }) => {
    expect(await place.run(["get", "v.hf", key, "--key-encoding", encoding])).toMatchObject({
      code: 2,
      stderr: `holdfast: the key "${key}" is not ${encoding} (ERR_HOLDFAST_USAGE)\n`,
    });
  });
});
