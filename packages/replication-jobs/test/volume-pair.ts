/* Two open volumes in memory, and jobs between them. */
import type { TransferStep } from "@holdfast/environment";
import type { Dataset } from "@holdfast/datasets";
import type { VolumeEndpoint } from "@holdfast/volume-endpoint";
import { nodeClock } from "@holdfast/platform-node";
import { makeVolume, type Volume } from "@holdfast/volume-node";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { onTestFinished } from "vitest";
import type { ReplicationJobValues } from "../src/jobs/replication-job.ts";
import { type ReplicationJobReport, type ReplicationJobRunOptions, runJob } from "../src/jobs/run-job.ts";
import type { SideAddress } from "../src/sides/side-address.ts";
import { jobOf } from "./memory-world.ts";

/** Gives the side that a run uses in place of an endpoint. */
export type Adapt = (endpoint: VolumeEndpoint) => VolumeEndpoint | Promise<VolumeEndpoint>;

export interface VolumePair {
  readonly source: Volume;
  readonly target: Volume;
  /** Runs a job from "a.hf" to "b.hf", with a snapshot. */
  readonly run: (
    values?: ReplicationJobValues,
    adapt?: Adapt,
    options?: Partial<ReplicationJobRunOptions>,
  ) => Promise<ReplicationJobReport>;
}

/** They are closed after the test. Each pair takes the memory of the one before. */
export async function volumePair(): Promise<VolumePair> {
  const [source, target] = await Promise.all([newVolume("a"), newVolume("b")]);
  const open = (side: SideAddress): Promise<VolumeEndpoint> => {
    if (side.type !== "volume") throw new Error("only volumes are here");
    return (side.url === "a.hf" ? source : target).endpoint({
      url: side.url,
      objectPartBytes: 1_100_000,
      dataset: side.root || undefined,
    });
  };
  const options = {
    isDryRun: false,
    makesSnapshots: true,
    signal: new AbortController().signal,
    onEvent: () => {},
  };
  return {
    source,
    target,
    run: (values, adapt = (endpoint) => endpoint, given = {}) =>
      runJob(
        jobOf({ source: "a.hf", target: "b.hf", snapshot: true, ...values }),
        { open: async (side) => await adapt(await open(side)), clock: nodeClock },
        { ...options, ...given },
      ),
  };
}

/** Fails the transfers into a dataset. */
export function cutting(dataset: string, isCut: (step: TransferStep) => boolean = () => true): Adapt {
  return (endpoint) => {
    const receive = endpoint.receive.bind(endpoint);
    endpoint.receive = (path, step, ...rest) =>
      path === dataset && isCut(step) ? Promise.reject(new RangeError("cut")) : receive(path, step, ...rest);
    return endpoint;
  };
}

/** All items as text. */
export async function contentOf(items: Pick<Dataset, "scan">): Promise<Record<string, string>> {
  const content: Record<string, string> = {};
  for await (const { key, value } of items.scan())
    content[Buffer.from(key).toString()] = Buffer.from(value).toString();
  return content;
}

async function newVolume(name: string): Promise<Volume> {
  const url = `memory:replica-${name}?size=48M`;
  await makeVolume(url, { force: true });
  const volume = await openPatientVolume(url);
  onTestFinished(() => volume.close());
  return volume;
}
