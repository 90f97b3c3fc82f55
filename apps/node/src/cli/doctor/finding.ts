/* The findings that `holdfast doctor` reports. */

/** The result of one check, with a remedy unless it is "ok". "unknown" means that the check could not be made. */
export type Verdict =
  | { readonly status: "ok"; readonly message: string }
  | { readonly status: "problem" | "unknown"; readonly message: string; readonly remedy: string };

/** A verdict with its subject. */
export type Finding = Verdict & {
  readonly subject: "sharing" | "network" | "disk" | "clocks" | "fence" | "mount";
};

/** All is well. */
export function ok(message: string): Verdict {
  return { status: "ok", message };
}

/** Something is wrong. */
export function problem(message: string, remedy: string): Verdict {
  return { status: "problem", message, remedy };
}

/** The question could not be examined. */
export function unknown(message: string, remedy: string): Verdict {
  return { status: "unknown", message, remedy };
}

/** The answer to a question about other hosts when none took part. */
export function withoutOthers(hostsCount: number): Verdict {
  return hostsCount === 1
    ? ok("does not matter on one host")
    : unknown("not examined: no other host took part", "settle the finding on sharing first");
}

/** The names of hosts, each once. */
export function namesOf(others: readonly { readonly card: { readonly name: string } }[]): string {
  return [...new Set(others.map(({ card }) => card.name))].toSorted().join(", ");
}

/** The verdicts on one question. */
export function about(subject: Finding["subject"], verdicts: readonly Verdict[]): readonly Finding[] {
  return verdicts.map((verdict) => ({ subject, ...verdict }));
}
