import { chmod, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import type { Origin, OriginError } from "@holdfast/environment";
import { startTestOrigin } from "@holdfast/test-origin";
import { openOrigin } from "../../src/origins/open-origin.ts";
import { storedOrigin } from "../../src/origins/origin-at.ts";
import { openPatientPort } from "../patient-volume.ts";

const DENIED = "ERR_HOLDFAST_ORIGIN_DENIED";

afterEach(() => void vi.unstubAllEnvs());

/** "found", or the code of the error. */
function lookUp(origin: Origin, name = "a"): Promise<string> {
  return origin
    .describe(name, new AbortController().signal)
    .then(
      () => "found",
      (error: OriginError) => error.code,
    )
    .finally(() => origin.close?.());
}

async function serve() {
  const server = await startTestOrigin({ a: "text" });
  onTestFinished(() => server.close());
  return server;
}

test.each(["", "ftp://127.0.0.1/", "htps://127.0.0.1", "http:/x", "s3://", "volume:no-store"])(
  "the address %j is refused at once",
  (address) => {
    expect(() => openOrigin(address)).toThrow(RangeError);
  },
);

test("credentials of the environment go to a given or listed address, and not to one that is only stored", async () => {
  const server = await serve();
  vi.stubEnv("HOLDFAST_ORIGIN_AUTHORIZATION", "Bearer secret");

  await lookUp(openOrigin(server.url));
  await lookUp(storedOrigin(server.url, openPatientPort, "memory:private"));
  expect(await lookUp(storedOrigin(`${server.url}#private`, openPatientPort))).toBe(DENIED);
  vi.stubEnv("HOLDFAST_ORIGINS", `/srv/other ${server.url}`);
  await lookUp(storedOrigin(`${server.url}#private`, openPatientPort));
  await lookUp(storedOrigin(`${server.url}below/`, openPatientPort));

  expect(server.requests.map(({ headers }) => headers.authorization)).toEqual([
    "Bearer secret",
    undefined,
    "Bearer secret",
    undefined,
  ]);
});

test.each([
  ["only its owner can open", 0o755, 0o600, ["found", "found"]],
  ["lies in a closed folder", 0o700, 0o666, ["found", "found"]],
  ["others can read", 0o755, 0o644, ["found", DENIED]],
  ["others can write", 0o755, 0o666, [DENIED, DENIED]],
])(
  "a volume that %s decides which files a stored address opens",
  async (_kind, folderMode, volumeMode, expected) => {
    const folder = await mkdtemp(join(tmpdir(), "holdfast-stored-"));
    onTestFinished(() => rm(folder, { recursive: true }));
    for (const [name, mode] of Object.entries({ volume: volumeMode, public: 0o644, own: 0o600 })) {
      await writeFile(join(folder, name), "");
      await chmod(join(folder, name), mode);
    }
    await chmod(folder, folderMode);
    const origin = storedOrigin(openOrigin(folder).address ?? "", openPatientPort, join(folder, "volume"));

    expect([await lookUp(origin, "public"), await lookUp(origin, "own")]).toEqual(expected);
  },
);

test("a stored address cannot choose the server that receives signed requests", async () => {
  const server = await serve();
  vi.stubEnv("AWS_EC2_METADATA_DISABLED", "true");
  vi.stubEnv("AWS_ACCESS_KEY_ID", "test-key");
  vi.stubEnv("AWS_SECRET_ACCESS_KEY", "test-secret");

  expect(
    await lookUp(
      storedOrigin(`s3://bucket/?region=x&%65ndpoint=${server.url}`, openPatientPort, "memory:private"),
    ),
  ).toBe(DENIED);
  expect(server.requests).toEqual([]);
});

test("an address of an unknown kind is left to other members", async () => {
  expect(await lookUp(storedOrigin("custom://things", openPatientPort, "memory:private"))).toBe(DENIED);
});
