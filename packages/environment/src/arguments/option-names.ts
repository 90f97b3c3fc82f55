/*
 * Finds the option that a caller may have meant by a name that the call does not have. It serves only the text of a refusal.
 *
 * Names are compared by their words, so `dryRun`, `isDryRun` and `dry_run` are one name.
 */

/** Shorter option names are too similar to each other to guess a misspelling. */
const GUESSED_LENGTH_MIN = 4;

/** Other stores' names, each with the option that does the same here. */
const SYNONYMS: readonly (readonly [RegExp, string])[] = [
  [/^(gt|startafter|cursor)$/, "after"],
  [/^(lt|endbefore)$/, "before"],
  [/^(gte?|start|startkey|begin|min)$/, "from"],
  [/^(lte?|end|endkey|max)$/, "to"],
  [/^(count|size|length|take|top|page)$/, "limit"],
  [/^(count|size|length)$/, "end"],
  [/^(asc|ascending|desc|descending|backwards?|direction|order|orderby|sort|sortby)$/, "reverse"],
  [/^expires?at/, "expiresAtMs"],
  [/^(expir.*|ttl|ttlms|ex|px|maxage|maxagems|lifetime|lifetimems)$/, "expiresMs"],
  [/^ephem/, "ephemeral"],
  [/^(shared?|exclusive|read|reader|write|writer|readonly|type|kind)$/, "mode"],
  [/^(nx|ifnotexists|ifmissing|exclusive)$/, "ifAbsent"],
  [/^(ifmatch|etag|version|expectedversion)$/, "ifVersion"],
  [/^(abort|abortsignal|cancel|controller|abortcontroller|cancel(lation)?token)$/, "signal"],
];

/** The known option that does what other stores call `name`. */
export function synonymOf(name: string, known: readonly string[]): string | undefined {
  const plain = plainName(name);
  return SYNONYMS.find(([pattern, meant]) => known.includes(meant) && pattern.test(plain))?.[1];
}

/** True for another spelling, a part of the words (`size` for `sizeBytes`), or one letter wrong, missing or too many. */
export function isMisspelling(given: string, known: string): boolean {
  const [a, b] = [plainName(given), plainName(known)];
  if (a === b || (known.startsWith(given) && /^[A-Z]/.test(known.slice(given.length)))) return true;
  return Math.min(a.length, b.length) >= GUESSED_LENGTH_MIN && differsByOne(a, b);
}

function plainName(option: string): string {
  return option
    .replace(/^is(?=[A-Z])/, "")
    .replace(/[^A-Za-z0-9]/g, "")
    .toLowerCase();
}

function differsByOne(a: string, b: string): boolean {
  if (Math.abs(a.length - b.length) > 1) return false;
  let start = 0;
  while (start < a.length && a[start] === b[start]) start += 1;
  const [restOfA, restOfB] = [a.slice(start), b.slice(start)];
  const isSwapped =
    restOfA[0] === restOfB[1] && restOfA[1] === restOfB[0] && restOfA.slice(2) === restOfB.slice(2);
  return (
    isSwapped ||
    restOfA.slice(1) === restOfB.slice(1) ||
    restOfA.slice(1) === restOfB ||
    restOfA === restOfB.slice(1)
  );
}
