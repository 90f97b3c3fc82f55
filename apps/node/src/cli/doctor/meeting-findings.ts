/* Derives the doctor's findings from the observations of a meeting. */
import type { DeviceError } from "@holdfast/environment";
import type { Place } from "./card.ts";
import { clockVerdicts } from "./clock-verdicts.ts";
import { diskTimes, type DiskTimes, diskVerdict } from "./disk-verdicts.ts";
import { about, type Finding, problem, unknown, type Verdict, withoutOthers } from "./finding.ts";
import type { MeetingOptions, Observations } from "./meeting.ts";
import { networkVerdicts } from "./network-verdicts.ts";
import { otherHosts, sharingVerdicts } from "./sharing-verdicts.ts";

/** The result of `holdfast doctor` on one host. */
export interface DoctorReport {
  /** The hosts that took part to the end, this one first. An address is empty if that host did not listen. */
  readonly hosts: readonly { readonly name: string; readonly address: string }[];
  readonly findings: readonly Finding[];
  /** Absent if the disk failed. */
  readonly disk?: DiskTimes;
}

/** The findings of this host from before the meeting. */
export interface HostFacts {
  /** False if requests pass this host's page cache. */
  readonly isDirect: boolean;
  /** The reason why this host could not listen. */
  readonly listenProblem?: Verdict | undefined;
}

/** Answers the questions on sharing, network, disk and clocks. */
export function reportOf(observations: Observations, options: MeetingOptions & HostFacts): DoctorReport {
  const { place, hostsCount, listenProblem } = options;
  const others = otherHosts(observations, options);
  const ifAlone = others.length === 0 ? [withoutOthers(hostsCount)] : undefined;
  const network = listenProblem === undefined ? (ifAlone ?? networkVerdicts(place, others)) : [listenProblem];
  return {
    hosts: [place, ...others.map(({ card }) => card)].map(({ name, address }) => ({ name, address })),
    findings: [
      ...about("sharing", sharingVerdicts(observations, options)),
      ...about("network", network),
      ...about("disk", [diskVerdict(observations.trials, others.length)]),
      ...about("clocks", ifAlone ?? clockVerdicts(others)),
    ],
    disk: diskTimes(observations.trials, others.length),
  };
}

/** The report of a meeting that a disk error has ended. */
export function reportOfFailure(error: DeviceError, { name, address }: Place): DoctorReport {
  const notExamined = [unknown("not examined: the disk failed", "settle the finding on the disk first")];
  const remedy =
    error.category === "fenced"
      ? "a fence keeps this host from writing, and doctor does not register hosts. Start a member here with that fence, then run doctor again"
      : "check the free space under a file, this host's path to the disk, and the log of the kernel or the storage server";
  return {
    hosts: [{ name, address }],
    findings: [
      ...about("sharing", notExamined),
      ...about("network", notExamined),
      ...about("disk", [problem(error.message, remedy)]),
      ...about("clocks", notExamined),
    ],
  };
}
