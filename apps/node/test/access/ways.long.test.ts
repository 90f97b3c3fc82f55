/* The same calls on each way to a volume. */
import { openBlockDevice } from "@holdfast/block-device";
import { signalWithin, SILENT_LOGGER } from "@holdfast/environment/internal";
import { VolumeAtRest } from "@holdfast/member/internal";
import { nodePorts } from "@holdfast/platform-node";
import {
  Connection,
  describeDatasets,
  getLifetime,
  hostingOf,
  increment,
  listBookmarks,
  listSnapshots,
  measureSpace,
  settingsOf,
} from "@holdfast/remote";
import {
  CallerAtRest,
  clientPorts,
  CommandAccess,
  localProof,
  MemberCaller,
  socketCaller,
  superOf,
  type VolumeCaller,
} from "@holdfast/volume-node";
import { serveCommands, withMember } from "@holdfast/volume-node/test/local-stage";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { all, KEY, serve } from "@holdfast/volume-node/test/remote/stage";
import { useWorkplace } from "@holdfast/workplace";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { PatientCaller } from "../../src/cli/reach/patient-caller.ts";
import {
  connectToMember,
  CounterError,
  DatasetError,
  HoldfastError,
  MemberGoneError,
  RemoteError,
  SnapshotError,
  type Volume,
} from "../../src/index.ts";

const place = useWorkplace();
let volumesCount = 0;

async function prepared(): Promise<string> {
  vi.stubEnv("XDG_RUNTIME_DIR", place.directory);
  onTestFinished(() => void vi.unstubAllEnvs());
  const url = await place.volume(`${(volumesCount += 1)}.hf`);
  await using volume = await openPatientVolume(url);
  await (await volume.dataset()).put("word", "text");
  return url;
}

async function member(url: string): Promise<Volume> {
  const volume = await openPatientVolume(url);
  onTestFinished(() => volume.close());
  return volume;
}

async function socketOf(url: string, volume: Volume): Promise<string> {
  const servers = await serveCommands(url, hostingOf(volume));
  onTestFinished(() => servers.close());
  return servers.address;
}

async function atRest(url: string): Promise<VolumeCaller> {
  const device = await openBlockDevice(url, { readOnly: true });
  const volume = await VolumeAtRest.find((await superOf(url)).superBlock, { device, clock: nodePorts.clock });
  if (volume === undefined) throw new Error("a process has the volume open");
  const join = async (): Promise<MemberCaller> => new MemberCaller(await openPatientVolume(url));
  return new CallerAtRest({ volume, join, close: () => device.close() });
}

async function throughSocket(url: string): Promise<VolumeCaller> {
  const address = await socketOf(url, await member(url));
  const caller = await socketCaller({
    address,
    proof: localProof(await superOf(url)),
    signal: signalWithin(Infinity),
  });
  if (caller === undefined) throw new Error("the member has refused");
  return caller;
}

async function overTls(url: string): Promise<VolumeCaller> {
  const { address } = await serve(await member(url));
  const connection = new Connection(settingsOf(address, { key: KEY }, clientPorts), clientPorts);
  await connection.open();
  return {
    via: "remote member",
    call: (call, request, options) => connection.calls.call(call, request, options),
    close: () => connection.close(),
  };
}

function accessOver(caller: VolumeCaller): CommandAccess {
  onTestFinished(() => caller.close());
  return new CommandAccess(caller);
}

function thrownBy(call: Promise<unknown>): Promise<unknown> {
  return call.catch((error: unknown) => error);
}

function traitsOf(error: unknown): object {
  const { name, message, code, category, facts } = error as HoldfastError;
  return { name, message, code, category, facts };
}

test.each<[string, (url: string) => Promise<VolumeCaller>]>([
  ["in this process", async (url) => new MemberCaller(await member(url))],
  ["at rest", atRest],
  ["through a local socket", throughSocket],
  ["over TLS", overTls],
  [
    "with a deadline",
    async (url) => new PatientCaller(await throughSocket(url), 60_000, signalWithin(Infinity)),
  ],
])("errors keep their class and their facts %s", async (_way, reach) => {
  const url = await prepared();
  const access = accessOver(await reach(url));
  const step = { dataset: { name: "main" }, key: Buffer.from("word"), by: 1, lifetime: {} };

  const errors = [
    await thrownBy(access.get("missing", "k")),
    await thrownBy(all(access.pages("main@missing", {}))),
    await thrownBy(access.call(increment, step)),
    await thrownBy(access.createDataset("no name")),
  ];

  const volume = await member(url);
  const main = await volume.dataset();
  const own = [
    await thrownBy(volume.dataset("missing")),
    await thrownBy(main.at("missing").get("k")),
    await thrownBy(main.increment("word")),
  ];
  const classes = [DatasetError, SnapshotError, CounterError, RangeError];
  expect(errors.map((error) => classes.filter((kind) => error instanceof kind))).toEqual(
    classes.map((kind) => [kind]),
  );
  expect(errors.slice(0, 3).map(traitsOf)).toEqual(own.map(traitsOf));
  expect(errors[0]).toMatchObject({ facts: { dataset: "missing" } });
});

test("a volume at rest answers the calls that read", async () => {
  const access = accessOver(await atRest(await prepared()));

  const replies = [
    await access.call(getLifetime, { dataset: { name: "main" }, key: Buffer.from("word") }),
    await access.call(describeDatasets, { name: "main", recursive: false }),
    await access.call(listSnapshots, { dataset: "main" }),
    await access.call(listBookmarks, { dataset: "main" }),
    await access.call(measureSpace, { isExact: true }),
    await access.locks(""),
    await access.count("main", {}, () => {}),
  ];

  expect(replies).toMatchObject([
    { lifetime: { ephemeral: false } },
    { infos: [{ name: "main" }] },
    { found: [] },
    { found: [] },
    {},
    { locks: [] },
    1,
  ]);
  expect(access.via).toBe("volume at rest");
});

test("a key with all rights can neither tune nor fence", async () => {
  const access = accessOver(await overTls(await prepared()));

  await expect(access.tune({ votes: 1 })).rejects.toThrow("no key allows tuning");
  await expect(access.fence({ rid: 1n, operator: "me" })).rejects.toThrow("no key allows fencing");
});

describe("at a local socket", () => {
  test("each error of the member is a RemoteError with a code, and a fault keeps its text", async () => {
    const url = await prepared();
    const faulty = withMember(await member(url), "status", () => Promise.reject(new SyntaxError("a fault")));
    const access = await connectToMember(url, await socketOf(url, faulty));
    onTestFinished(() => access.close());

    const errors = await Promise.all(
      [access.get("missing", "k"), access.createDataset("no name"), access.status()].map(thrownBy),
    );

    expect(
      errors.filter((error) => error instanceof RemoteError && error instanceof HoldfastError),
    ).toMatchObject([
      { code: "ERR_HOLDFAST_DATASET_UNKNOWN" },
      { code: "ERR_HOLDFAST_USAGE", category: "usage" },
      { code: "ERR_HOLDFAST_INTERNAL", message: "a fault" },
    ]);
  });

  test("a caller that has another device open is refused", async () => {
    const url = await prepared();
    const refused = new AbortController();
    const warn = (facts: object): void => refused.abort(facts);
    const servers = await serveCommands(url, hostingOf(await member(url)), { ...SILENT_LOGGER, warn });
    onTestFinished(() => servers.close());
    const proof = { ...localProof(await superOf(url)), device: "a copy" };

    expect(await socketCaller({ address: servers.address, proof, signal: refused.signal })).toBeUndefined();
    expect(refused.signal.reason).toMatchObject({ refusal: "BAD_PROOF" });
  });

  test("an ephemeral item outlasts the connection that wrote it", async () => {
    const url = await prepared();
    const address = await socketOf(url, await member(url));
    const first = await connectToMember(url, address);
    await first.batch("main", [{ key: "here", value: "1", ephemeral: true }]);
    await first.close();

    const second = await connectToMember(url, address);
    onTestFinished(() => second.close());

    expect(await all(second.pages("main", { prefix: "here" }))).toMatchObject([[{ ephemeral: true }]]);
    await expect(first.datasets()).rejects.toThrow(MemberGoneError);
  });

  test("calls beyond the limits wait, and writes keep their order", async () => {
    const access = accessOver(await throughSocket(await prepared()));
    const values = Array.from({ length: 200 }, (_, index) => String(index).padEnd(20_000));

    await Promise.all(values.map((value) => access.batch("main", [{ key: "k", value }])));
    const reads = await Promise.all(values.map(() => access.get("main", "k")));

    expect(new Set(reads.map((read) => Number(Buffer.from(read ?? []).toString())))).toEqual(new Set([199]));
  });
});
