/* What trials on two guests have in common: their command, their guests, and the options of their members. */
import { join } from "node:path";
import { bootGuest, type Guest, type HostContents, makeHostImage } from "@holdfast/file-systems";
import { DEFAULT_MEMBER_TIMING } from "@holdfast/volume/internal";
import { GUEST_PROGRAMS, MEBIBYTES, TIMING_FACTOR } from "./guest-hosts.ts";
import type { Hub } from "./hub.ts";
import { interruption } from "./interruption.ts";
import { Lab } from "./lab.ts";
import { obstacleTo } from "./needs.ts";

/** A guest of a trial. */
export interface TrialHost {
  readonly guest: Guest;
  readonly address: string;
}

/** Tells each step. @throws AssertionError, or an Error that names what did not happen. */
export type Trial = (lab: Lab, tell: (line: string) => void) => Promise<void>;

/** Runs a trial as this process's command. It exits with 0 if all has held, 2 if one of the programs is missing, and 1 otherwise. */
export async function runTrial(trial: Trial, programs: Readonly<Record<string, string>>): Promise<void> {
  const obstacle = obstacleTo({ ...GUEST_PROGRAMS, ...programs });
  if (obstacle !== undefined) {
    console.error(obstacle);
    process.exit(2);
  }
  await Lab.with(interruption(), (lab) =>
    trial(lab, (line) => console.log(`${Math.round(performance.now() / 1000)} s: ${line.trim()}`)),
  );
}

/** Boots two guests, and gives each its disk with `attach`. */
export function bootTwo(
  { lab, hub }: { readonly lab: Lab; readonly hub: Hub },
  contents: HostContents,
  attach: (guest: Guest) => Promise<void>,
): Promise<readonly [TrialHost, TrialHost]> {
  const image = join(lab.directory, "image");
  makeHostImage(image, contents, console.error);
  const boot = async (hostName: string): Promise<TrialHost> => {
    const { prefix, name, address } = await hub.addTap();
    // A guest's shell is reached over loopback.
    await lab.run([...prefix, "ip", "link", "set", "lo", "up"]);
    const guest = await bootGuest(image, MEBIBYTES, { enter: prefix, tap: name, address, hostName });
    lab.defer(() => guest.close());
    await attach(guest);
    return { guest, address };
  };
  return Promise.all([boot("guest1"), boot("guest2")]);
}

/** Options of `openVolume` in that guest. */
export function memberOptions({ address }: TrialHost): object {
  const timing: unknown = JSON.parse(
    JSON.stringify(DEFAULT_MEMBER_TIMING, (_name, value: unknown) =>
      typeof value === "number" ? TIMING_FACTOR * value : value,
    ),
  );
  return { listen: `tls://${address}:0`, timing, pollMaxUs: 0 };
}
