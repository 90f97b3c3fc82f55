/*
 * The upgrade of a volume's format cannot be undone. Commands that only read leave an earlier format as it is, and all others say what they did.
 */
import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { promisify } from "node:util";
import {
  digestOf,
  errorOf,
  HOLDFAST,
  unpackFixture,
  useDefaultTimes,
  useWorkplace,
} from "@holdfast/workplace";
import { expect, test } from "vitest";

// An opening waits until the times of the members in a fixture have expired.
useDefaultTimes();

const FIXTURES = new URL("../../../../../packages/member/test/fixtures/", import.meta.url);

/** What `holdfast mkfs --size 32M` of release 0.1.0 made. */
const EMPTY = new URL("../../fixtures/0.1.0/empty.hf.br", import.meta.url);

/** Both have format 1. Each dataset has its name under the key "name"; a killed member has "journalled" in its journal only. */
const [CLOSED, KILLED] = ["catalog-closed.br", "catalog-killed.br"];

const UPGRADED = /\.hf was upgraded from format 1 to \d+: earlier releases cannot open it any more/;

const workplace = useWorkplace();
let count = 0;

async function unpack(fixture: string | URL): Promise<string> {
  const path = workplace.path(`${(count += 1)}.hf`);
  await unpackFixture(new URL(fixture, FIXTURES), path);
  return path;
}

function wordsOf(line: string, path: string): readonly string[] {
  return line.split(" ").map((word) => word.replace("URL", path));
}

test.concurrent.each([
  ["get URL name --dataset journalled", "journalled"],
  ["scan URL --dataset journalled", "name\tjournalled"],
  ["count URL --dataset journalled", "1"],
  ["ttl URL name --dataset journalled", "permanent"],
  ["export URL - --dataset journalled", '"journalled"'],
  ["dataset list URL", "journalled"],
  ["dataset info URL journalled", "journalled"],
  ["snapshot list URL --json", "[]"],
  ["status URL", "format 1"],
  ["df URL", "journalled"],
  ["locks URL --json", "volume at rest"],
  ["repair URL --dry-run", "nothing to repair"],
  ["export URL - --dataset journalled --skip-damage", '"journalled"'],
  ["fence URL --list --json", '"quarantine"'],
  ["replicate URL URL.replica.hf --dry-run", "journalled"],
  ["check URL --json", '"isSound":true'],
])("`%s` answers for a volume whose member was killed, and changes no byte", async (line, answer) => {
  const path = await unpack(KILLED);
  const digest = await digestOf(path);

  expect(await workplace.run(wordsOf(line, path))).toMatchObject({
    code: 0,
    stdout: expect.stringContaining(answer),
  });
  expect(await digestOf(path)).toBe(digest);
});

test.concurrent.each([
  "put URL ada 1815",
  "object list URL",
  "cache status URL",
  "backup URL URL.backup --quiet",
  "replicate URL#set-1 URL.replica.hf",
])("`%s` needs a membership, and says that it has upgraded the volume", async (line) => {
  const path = await unpack(CLOSED);

  const { code, stderr } = await workplace.run([...wordsOf(line, path), "--json"]);

  expect({ code, stderr }).toMatchObject({ code: 0 });
  expect(
    stderr
      .trim()
      .split("\n")
      .map((text): unknown => JSON.parse(text)),
  ).toContainEqual({
    warning: { message: expect.stringMatching(UPGRADED) },
  });
  expect(await workplace.succeed(["put", path, "alan", "1912"])).toBe("");
});

test("a dry run of a replication upgrades neither side, also through ssh", async () => {
  const [source, target] = [await unpack(CLOSED), await unpack(EMPTY)];
  const digests = [await digestOf(source), await digestOf(target)];
  await writeFile(workplace.path("ssh"), '#!/bin/bash\nexec bash -c "${@: -1}"\n', { mode: 0o755 });

  const { stdout } = await workplace.shell(
    `holdfast replicate 'ssh://there${source}' '${target}' --dry-run --ssh ./ssh --remote-command "$node $main"`,
  );

  expect(stdout).toContain("set-1");
  expect([await digestOf(source), await digestOf(target)]).toEqual(digests);
});

test("a replication says that it has upgraded a volume on another host", async () => {
  const path = await unpack(CLOSED);
  await writeFile(workplace.path("ssh"), '#!/bin/bash\nexec bash -c "${@: -1}"\n', { mode: 0o755 });

  const { stderr } = await workplace.shell(
    `holdfast replicate 'ssh://there${path}#set-1' copy.hf --ssh ./ssh --remote-command "$node $main"`,
  );

  expect(stderr).toMatch(new RegExp(`warning: there: .*${UPGRADED.source}`));
});

test("a program without a log gets a warning of its process, unless it opens for reading only", async () => {
  const path = await unpack(CLOSED);
  const stderrOf = async (options: object): Promise<string> => {
    const program = `
      const { openVolume } = await import("${HOLDFAST}");
      await (await openVolume(process.argv[1], ${JSON.stringify(options)})).close();`;
    return (await promisify(execFile)(process.execPath, ["--input-type=module", "-e", program, path])).stderr;
  };

  expect(await stderrOf({ readOnly: true })).toBe("");
  expect(await stderrOf({})).toMatch(UPGRADED);
});

test("a restore refuses a volume with data without upgrading it, and takes an empty one", async () => {
  const [used, empty] = [await unpack(CLOSED), await unpack(EMPTY)];
  const digest = await digestOf(used);
  const source = await workplace.volume("source.hf", 16n << 20n);
  await workplace.succeed(["put", source, "ada", "1815"]);
  await workplace.succeed(["backup", source, "source.backup", "--quiet"]);

  const refused = await workplace.run(["restore", "source.backup", used, "--quiet", "--json"]);
  await workplace.succeed(["restore", "source.backup", empty, "--quiet"]);

  expect(errorOf(refused).code).toBe("ERR_HOLDFAST_VOLUME_EXISTS");
  expect(await digestOf(used)).toBe(digest);
  expect(await workplace.succeed(["get", empty, "ada"])).toContain("1815");
});
