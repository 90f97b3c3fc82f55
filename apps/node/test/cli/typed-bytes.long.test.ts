import { useWorkplace } from "@holdfast/workplace";
import { beforeAll, describe, expect, test } from "vitest";

/** "café" as an old terminal, or an archive of Latin-1 names, gives it. */
const LATIN1 = String.raw`$'caf\xe9'`;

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
      holdfast get v.hf --key-encoding hex 636166E9
    `);

    expect(result).toMatchObject({
      code: 3,
      stdout: '{"key":"Y2Fm6Q==","encoding":"base64","bytes":4,"dataset":"main"}\ntext\n636166e9\ttext\n',
      stderr: 'holdfast: there is no key 636166e9 (hex) in dataset "main" (ERR_HOLDFAST_NOT_FOUND)\n',
    });
  });

  test.each([
    `put v.hf ${LATIN1} damaged`,
    `put v.hf damaged ${LATIN1}`,
    `del v.hf --prefix ${LATIN1}`,
    `dataset create v.hf ${LATIN1}`,
    `export v.hf ${LATIN1}`,
  ])("a word that is not UTF-8 is refused, and hex is the way: holdfast %s", async (call) => {
    const result = await place.shell(`holdfast ${call}`);

    expect(result).toMatchObject({ code: 2, stdout: "" });
    expect(result.stderr).toMatch(
      /^holdfast: the word "caf\uFFFD" has bytes that are not UTF-8, .* --key-encoding, /,
    );
    expect(await place.succeed(["scan", "v.hf"])).toBe("");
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
