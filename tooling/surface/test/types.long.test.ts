/*
 * Which changes of a type break a program. Each case is a package of its own, in a release and in a later build.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { brokenTypes, recordTypes } from "../src/index.ts";
import type { Published } from "../src/published.ts";

const RELEASE = `
export type Bytes = string | Uint8Array;
export interface Entry { readonly key: Uint8Array; readonly size: number; readonly note?: string; readonly state: "live" | "ended" }
interface PutOptions { readonly expiresMs?: number; readonly owner?: ItemOwner; readonly limits?: { readonly bytes?: bigint } }
export interface ItemOwner { close(): Promise<void> }
export interface Origin { stat(name: string): Promise<number> }
export interface Codec<Value> { decode(bytes: Uint8Array): Value }
export declare class Store {
  #private;
  constructor(ports: { readonly depth: number });
  put(key: Bytes, options?: PutOptions): Promise<void>;
  get(key: Bytes, signal?: AbortSignal): Promise<Uint8Array | undefined>;
  scan(): AsyncIterable<Entry>;
  batch(keys: readonly string[]): void;
  each(visit: (entry: Entry) => void): void;
  join(other: Store): void;
  as(format: "text"): Codec<string>;
  as<Value>(codec: Codec<Value>): Codec<Value>;
  owner(): ItemOwner;
  part<Value>(): Part<Value>;
  peek(): number | typeof UNKNOWN;
}
export interface Part<Value> { first(): Value; part<Other>(): Part<Other> }
export declare const UNKNOWN: unique symbol;
export declare class Client { constructor(address: string) }
export declare function open(url: string, origin?: Origin): Promise<Store>;
export declare function httpOrigin(): Origin;
export declare const VERSION = 2;
export {};
`;

type Change = readonly [what: string, before: string, after: string];

const ADDITIONS: readonly Change[] = [
  ["nothing changes", "", ""],
  [
    "an option is new",
    "readonly expiresMs?: number;",
    "readonly expiresMs?: number; readonly force?: boolean;",
  ],
  ["an option takes more", "bytes?: bigint", "bytes?: bigint | number"],
  [
    "a parameter takes more",
    "signal?: AbortSignal",
    "signal?: AbortSignal | { readonly signal?: AbortSignal }",
  ],
  ["options may be a signal", "options?: PutOptions", "options?: PutOptions | AbortSignal"],
  ["a list may be any iterable", "keys: readonly string[]", "keys: Iterable<string>"],
  ["an optional parameter is new", "scan()", "scan(prefix?: string)"],
  ["a class that is handed back gains a method", "#private;", "#private; count(): number;"],
  ["a result gains a field", "readonly size: number;", "readonly size: number; readonly version: string;"],
  ["a result has a field always", "note?: string", "note: string"],
  ["a set of names gains one", '"live" | "ended"', '"live" | "ended" | "ending"'],
  ["an iterable becomes a generator", "AsyncIterable<Entry>", "AsyncGenerator<Entry, void, void>"],
  ["a callback is given more", "(entry: Entry) => void", "(entry: Entry, index: number) => void"],
  ["an overload is new", "owner(): ItemOwner;", "owner(): ItemOwner; owner(name: string): ItemOwner;"],
  ["a type has another name", "PutOptions", "WriteOptions"],
  ["a constant has another value", "VERSION = 2", "VERSION = 3"],
];

const BREAKS: readonly (readonly [...Change, finding: string])[] = [
  ["a parameter has another type", "url: string", "url: URL", "open(url): string has become URL"],
  ["a method takes less", "get(key: Bytes", "get(key: string", "get(key): Bytes has become string"],
  ["an alias takes less", "string | Uint8Array;", "Uint8Array;", "put(key): Bytes has become Bytes"],
  ["a list must be writable", "readonly string[]", "string[]", "readonly string[] has become string[]"],
  [
    "an option has another type",
    "expiresMs?: number",
    "expiresMs?: bigint",
    "put(options).expiresMs: number",
  ],
  ["an option is gone", "readonly expiresMs?: number;", "", "put(options).expiresMs is missing"],
  ["an inner option is gone", "bytes?: bigint", "blocks?: bigint", "put(options).limits.bytes is missing"],
  ["an option must be given", "expiresMs?: number", "expiresMs: number", "expiresMs has become required"],
  ["a parameter must be given", "origin?: Origin", "origin: Origin", "open(origin) has become required"],
  ["a required parameter is new", "scan()", "scan(prefix: string)", "scan(prefix) is new and required"],
  [
    "a result may be absent",
    "Promise<Store>",
    "Promise<Store | undefined>",
    "open(): Store has become Store | undefined",
  ],
  ["null stands for undefined", "Uint8Array | undefined", "Uint8Array | null", "get(): Uint8Array"],
  ["a result is no promise", "Promise<Store>", "Store", "open().then is missing"],
  ["a field has another type", "size: number", "size: bigint", "size: number has become bigint"],
  ["a field may be absent", "size: number", "size?: number", "size has become optional"],
  ["an optional field is gone", "readonly note?: string;", "", "note is missing"],
  ["a set of names becomes any text", '"live" | "ended"', "string", "has become string"],
  ["a set of names loses one", '"live" | "ended"', '"live"', 'has become "live"'],
  ["a field loses its type", "size: number", "size: any", "size: number has become any"],
  ["a name of a set is replaced", '"live" | "ended"', '"live" | "over"', 'has become "live" | "over"'],
  [
    "a callback is given something else",
    "(entry: Entry) => void",
    "(entry: string) => void",
    "each(visit)(entry)",
  ],
  ["a method is gone", "join(other: Store): void;", "", "join is missing"],
  ["an overload is gone", 'as(format: "text"): Codec<string>;', "", ".as"],
  [
    "a generic result is another",
    "): Codec<Value>;",
    "): Codec<Value[]>;",
    "decode(): Value has become Value[]",
  ],
  [
    "what users implement needs more",
    "{ stat(",
    "{ list(): void; stat(",
    "open(origin).list is new and required",
  ],
  [
    "what users implement must give more",
    "Promise<number>",
    "Promise<1>",
    "open(origin).stat(): number has become 1",
  ],
  [
    "a constructor changes",
    "address: string",
    "address: number",
    "Client(address): string has become number",
  ],
  ["a type that makes more of its kind changes", "first(): Value", "first(): Value[]", "part().first()"],
  ["a result is another symbol", "UNKNOWN", "ABSENT", "peek()"],
  ["a constant has another type", "VERSION = 2", 'VERSION = "2"', "VERSION: number has become string"],
  ["an export is gone", "export declare function httpOrigin(): Origin;", "", "httpOrigin is missing"],
];

const CHANGES = [...ADDITIONS, ...BREAKS];
let folder = "";
let today: readonly Published[] = [];
let findings: readonly string[] = [];

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "holdfast-types-"));
  const released = CHANGES.map((_, index) => writePackage("release", index, RELEASE));
  today = CHANGES.map(([what, before, after], index) => {
    if (!RELEASE.includes(before)) throw new Error(`"${what}" changes nothing`);
    return writePackage("today", index, RELEASE.replaceAll(before, after));
  });
  writeFileSync(join(folder, "record.d.ts"), recordTypes(released));
  findings = brokenTypes(join(folder, "record.d.ts"), today);
});

afterAll(() => rmSync(folder, { recursive: true }));

test.each(ADDITIONS)("programs go on when %s", (what) => {
  expect(findingsOf(what)).toEqual([]);
});

test.each(BREAKS)("programs break when %s", (what, _before, _after, finding) => {
  expect(findingsOf(what)).toContainEqual(expect.stringContaining(finding));
});

test("a record that names an unknown type is refused, because that type would fit everything", () => {
  const record = join(folder, "incomplete.d.ts");
  writeFileSync(record, 'declare function open(url: Lost): void;\nexport { open as "case-0 open" };');

  expect(() => brokenTypes(record, today)).toThrow("Cannot find name 'Lost'");
});

function writePackage(build: string, index: number, declarations: string): Published {
  const path = join(folder, build, "packages", `case-${index}`);
  mkdirSync(join(path, "dist"), { recursive: true });
  writeFileSync(join(path, "package.json"), JSON.stringify({ name: `case-${index}`, type: "module" }));
  writeFileSync(join(path, "dist", "index.d.ts"), 'export * from "./store.js";');
  writeFileSync(join(path, "dist", "store.d.ts"), declarations);
  return { name: `case-${index}`, folder: path, types: join(path, "dist", "index.d.ts") };
}

function findingsOf(what: string): readonly string[] {
  const prefix = `case-${CHANGES.findIndex(([name]) => name === what)} `;
  return findings.filter((finding) => finding.startsWith(prefix));
}
