/*
 * Gives public calls what they cannot take.
 *
 * A package's test lists each of its calls with arguments that are right. One after the other is replaced by values of
 * every other kind; each must be refused, soon, by an error that names the argument. What a package exports and the list lacks
 * is told too, so that a new call cannot be forgotten.
 */
import { inspect } from "node:util";
import { expect, test } from "vitest";

/** What an argument may be. */
export type Kind =
  | "array"
  | "bigint"
  | "boolean"
  | "bytes"
  | "count"
  | "fraction"
  | "function"
  | "negative"
  | "object"
  | "signal"
  | "text"
  | "undefined";

/** An argument that is right, and of what kinds others may be. */
export interface Argument {
  readonly name: string;
  readonly right: unknown;
  readonly kinds: readonly Kind[];
}

/** A call and its arguments in order; those behind the last need not be given. */
export interface PublicCall {
  readonly call: (...given: never[]) => unknown;
  readonly arguments: readonly Argument[];
}

/** A refusal takes no longer, however busy the machine is; a call that hangs does. */
const REFUSAL_MS_MAX = 3000;

const detached = new Uint8Array(8);
structuredClone(detached, { transfer: [detached.buffer] });

/** Values by what they are; `none` is right nowhere. */
const VALUES: readonly (readonly [Kind | "none", unknown])[] = [
  ["undefined", undefined],
  ["none", null],
  ["none", Number.NaN],
  ["none", -1],
  ["fraction", 1.5],
  ["negative", -1n],
  ["none", Symbol("symbol")],
  ["none", "half of a pair: \ud800"],
  ["none", detached],
  ["count", 42],
  ["bigint", 42n],
  ["boolean", true],
  ["text", "text"],
  ["array", [1, 2, 3]],
  ["object", {}],
  ["object", new Date(0)],
  ["object", new ArrayBuffer(8)],
  ["object", new DataView(new ArrayBuffer(8))],
  ["object", new Uint16Array(4)],
  ["bytes", new Uint8Array(8)],
  ["function", () => undefined],
  ["signal", new AbortController().signal],
];

/** An argument. */
export function argument(name: string, right: unknown, ...kinds: readonly Kind[]): Argument {
  return { name, right, kinds };
}

/** Calls of `call` with one option each: what is given for it is put into an object. */
export function optionsOf(
  name: string,
  call: (options: object) => unknown,
  options: readonly Argument[],
): Readonly<Record<string, PublicCall>> {
  return Object.fromEntries(
    options.map((option) => [
      `${name} with ${option.name}`,
      { call: (one: unknown) => call({ [option.name]: one }), arguments: [option] },
    ]),
  );
}

/**
 * Tests that a package exports no function or class that neither the calls above nor `others` name. Those are building blocks: they are
 * called in loops, by machines and drivers of this repository, with what these have checked.
 */
export function testForgotten(
  exports: object,
  calls: Readonly<Record<string, PublicCall>>,
  others: string,
): void {
  test("no call of the package is forgotten", () => {
    const known = new Set([
      ...others.split(/\s+/),
      ...Object.keys(calls).map((call) => /^\w+/.exec(call)?.[0]),
    ]);
    const names = callsOf(exports).filter((call) => !call.includes("."));

    expect(names.filter((name) => !known.has(name))).toEqual([]);
  });
}

/** Tests that calls refuse each wrong argument by its name. */
export function testRefusals(calls: Readonly<Record<string, PublicCall>>): void {
  test.each(Object.entries(calls))("%s refuses what it cannot take, and names it", async (_name, call) => {
    const wrong: string[] = [];
    for (const [index, { name, kinds }] of call.arguments.entries())
      for (const [kind, value] of VALUES) {
        if (kinds.some((right) => right === kind || (right === "object" && kind === "signal"))) continue;
        const given = call.arguments.map(({ right }) => right);
        given[index] = value;
        const problem = problemOf(await outcomeOf(call.call, given), name);
        if (problem !== undefined) wrong.push(`${name} = ${kind} ${shown(value)}: ${problem}`);
      }

    expect(wrong).toEqual([]);
  });
}

/** Names of what a package lets others call: functions, and classes with their methods; errors aside. */
export function callsOf(exports: object): readonly string[] {
  return Object.entries(exports).flatMap(([name, value]: [string, unknown]) => {
    if (typeof value !== "function" || value.prototype instanceof Error) return [];
    if (!/^class\b/.test(Function.prototype.toString.call(value))) return [name];
    return [
      name,
      ...prototypesOf(value).flatMap((holder) => methodsOf(name, holder)),
      ...methodsOf(name, value),
    ];
  });
}

/** The prototypes of a class, and of those that it extends. */
function prototypesOf({ prototype }: Function): readonly object[] {
  return prototype === undefined
    ? []
    : [prototype, ...prototypesOf(Object.getPrototypeOf(prototype.constructor))];
}

function methodsOf(name: string, holder: object): readonly string[] {
  return Object.entries(Object.getOwnPropertyDescriptors(holder))
    .filter(
      ([method, { value }]) => method !== "constructor" && typeof value === "function" && value.length > 0,
    )
    .map(([method]) => `${name}.${method}`);
}

async function outcomeOf(call: PublicCall["call"], given: readonly unknown[]): Promise<unknown> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise((resolve) => {
    timer = setTimeout(resolve, REFUSAL_MS_MAX, "it hangs");
  });
  try {
    return await Promise.race([late, settled((call as (...all: readonly unknown[]) => unknown)(...given))]);
  } catch (error) {
    return error;
  } finally {
    clearTimeout(timer);
  }
}

/** Waits for a promise, or for the first item of a generator. */
async function settled(result: unknown): Promise<unknown> {
  const isGenerator = typeof result === "object" && result !== null && Symbol.asyncIterator in result;
  if (isGenerator) await (result as AsyncGenerator).next();
  else await result;
  return "it was taken";
}

function problemOf(outcome: unknown, name: string): string | undefined {
  if (!(outcome instanceof Error)) return String(outcome);
  const isRefusal = outcome instanceof TypeError || outcome instanceof RangeError;
  return isRefusal && outcome.message.includes(name) ? undefined : `${outcome.name}: ${outcome.message}`;
}

function shown(value: unknown): string {
  return typeof value === "object" ? Object.prototype.toString.call(value) : inspect(value);
}
