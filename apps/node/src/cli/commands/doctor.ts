/* `holdfast doctor`: prints each finding, and what to do. */
import { withoutSecrets } from "@holdfast/environment";
import { counted } from "@holdfast/monitoring";
import { isMemberAddress, needsDisk } from "@holdfast/remote";
import { type ExamineOptions, examineVolume } from "../doctor/examine-volume.ts";
import type { Finding } from "../doctor/finding.ts";
import { interruptible } from "../ending.ts";
import { ExitCode } from "../exit-codes.ts";
import { print, standardError } from "../output/output.ts";
import { unlessStuck } from "../reach/reach.ts";

/** The parsed call. */
export interface DoctorCommand extends Omit<ExamineOptions, "signal" | "onWaiting"> {
  readonly url: string;
  readonly isJson: boolean;
}

/** Examines a disk, and returns the exit code. */
export async function runDoctor({ url, isJson, ...options }: DoctorCommand): Promise<number> {
  if (isMemberAddress(url)) throw needsDisk("doctor");
  const onWaiting = (): void => {
    const others = counted(options.hostsCount - 1, "other host");
    if (!isJson) standardError().write(`waiting up to ${options.waitMs / 1000} s for doctor on ${others}\n`);
  };
  const report = await interruptible((signal) =>
    unlessStuck(examineVolume(url, { ...options, signal, onWaiting }), signal),
  );
  const [code, result] = resultOf(report.findings, report.hosts.length);
  const lines = [...report.findings.flatMap(findingLines), `result   ${result}`];
  await print(isJson, { url: withoutSecrets(url), ...report }, lines);
  return code;
}

function findingLines(finding: Finding): readonly string[] {
  const status = finding.status === "problem" ? "PROBLEM" : finding.status;
  return [
    ...sentenceLines(`${status.padEnd(8)} ${finding.subject.padEnd(8)} `, finding.message),
    ...(finding.status === "ok" ? [] : sentenceLines("         to do    ", finding.remedy)),
  ];
}

/** Each sentence gets a line, so that no command in it is broken. */
function sentenceLines(label: string, text: string): readonly string[] {
  return text
    .split(/(?<=\.) (?=[A-Z])/)
    .map((sentence, index) => (index === 0 ? label : " ".repeat(label.length)) + sentence);
}

function resultOf(findings: readonly Finding[], hostsCount: number): readonly [code: number, text: string] {
  const problemsCount = findings.filter(({ status }) => status === "problem").length;
  if (problemsCount > 0) return [ExitCode.damaged, counted(problemsCount, "problem")];
  return findings.some(({ status }) => status === "unknown")
    ? [ExitCode.unavailable, "no problem found, but not everything was examined"]
    : [ExitCode.ok, `no problem found on ${counted(hostsCount, "host")}`];
}
