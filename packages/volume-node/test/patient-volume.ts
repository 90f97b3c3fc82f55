import { timeOptions } from "@holdfast/workplace/times";
import { openVolume, type OpenVolumeOptions, type Volume } from "../src/index.ts";
import { openByPlan, type VolumePort } from "../src/index.ts";

/** `openVolume` with times that outlast the stalls of a busy machine, unless the test has chosen its own. */
export function openPatientVolume(url: string, options?: OpenVolumeOptions): Promise<Volume> {
  return openVolume(url, withTimes(options));
}

/** The same for the layers that stand on the port. */
export function openPatientPort(url: string, options?: OpenVolumeOptions): Promise<VolumePort> {
  return openByPlan(url, withTimes(options));
}

/** The options of a member with the times of the running test, unless they have their own. */
export function withTimes(options: OpenVolumeOptions = {}): OpenVolumeOptions {
  return options.timing === undefined ? { ...timeOptions(), ...options } : options;
}
