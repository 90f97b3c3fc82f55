/* The seeded records, indexes and queries of a program. Few values for each field make ties and matches common. */
import { Choices } from "../collection/model/choices.ts";
import type { Value } from "../collection/model/schemas.ts";
import { compare, type Question, type Report, type Stored, type Term, type Test } from "./array-model.ts";

const KEYS_COUNT = 70;
const LONG = "x".repeat(1200);

/** The clocks of São Paulo skipped the midnight of that day. */
const NIGHT_MS = Date.UTC(2018, 10, 4, 3);

const TIMES = [-1e11, -864e5, -36e5, -1, 0, 36e5, 3e9].map((ms) => new Date(NIGHT_MS + ms));

/** The values of the fields that an index may sort by. */
const SORTED: Readonly<Record<string, readonly Value[]>> = {
  tenant: ["a", "b", "a\0"],
  status: ["", "open", "OPEN", "opened", "Köln", "\uFF5E", "\u{1F600}", "\ud800"],
  at: TIMES,
  cents: [-5, 0, 0.5, 2, 10, 1e9],
  big: [-(2n ** 70n) - 1n, 3n, 2n ** 53n + 1n, 2n ** 70n + 1n],
  "box.isPaid": [true, false],
  day: ["1999-12-31", "2027-01-09"].map((text) => Temporal.PlainDate.from(text)),
  mixed: [true, 1, 2.5, "1", TIMES[0]],
};

const VALUES: typeof SORTED = {
  ...SORTED,
  note: ["short", `${LONG}a`, `${LONG}b`],
  odd: [1, "1", { part: 1 }, [1], Number.NaN],
  tags: ["red", "RED", "blue"],
};

const ORDERED = [...Object.keys(SORTED), "note"];

export class Draws extends Choices {
  /** Queries mostly ask for the fields of one of these, so that they serve. */
  readonly declared: Record<string, Value> = {};

  constructor(seed: number) {
    super(seed);
    for (const name of ["a", "b", "c", "d", "e"]) this.declared[name] = this.#index(name === "e");
  }

  write(number: number = this.below(KEYS_COUNT)): Stored {
    const value: Value = { box: {} };
    for (const [path, values] of Object.entries(VALUES)) {
      const own = path === "tags" ? this.#some(values, 3) : this.one(values);
      if (this.below(9) > 0)
        (path.includes(".") ? value.box : value)[path.replace("box.", "")] =
          this.below(12) === 0 ? null : own;
    }
    return { key: this.#key(number), value: number % 9 === 0 ? value : { ...value, serial: -number } };
  }

  records(): Stored[] {
    return Array.from({ length: KEYS_COUNT }, (_, number) => this.write(number));
  }

  changes(): (Stored | { key: string })[] {
    return Array.from({ length: 6 }, () => (this.below(5) === 0 ? { key: this.write().key } : this.write()));
  }

  question(): Question & { readonly orderBy: readonly Term[] } {
    const { fields, where: conditions = {} } = this.one(Object.values(this.declared));
    const paths: string[] = fields.map(({ path }: Term) => path);
    const fixedCount = this.below(paths.length + 1);
    const where: Record<string, Test> = {};
    for (const [path, wanted] of Object.entries(conditions))
      if (this.below(4) > 0) where[path] = ["equals", wanted];
    for (const path of paths.slice(0, fixedCount)) where[path] = this.#equality(path);
    for (const path of [paths[fixedCount], this.one(Object.keys(VALUES))])
      if (path !== undefined && this.below(2) === 0) where[path] = this.#test(path);
    const terms =
      this.below(3) === 0
        ? this.#some(ORDERED, 2)
        : paths.slice(this.below(4) === 0 ? 0 : fixedCount, 1 + this.below(4));
    return {
      where,
      orderBy: terms
        .filter((path) => path !== "tags")
        .map((path) => ({ path, descending: this.below(2) === 0 })),
      range:
        this.below(5) > 0 ? {} : this.one([{ prefix: "k1" }, { after: "k3" }, { after: "k2", to: "k5" }]),
      ...(this.below(8) === 0 && {
        filter: (record: Value, key: string) => key.length > 2 && record.cents !== 0,
      }),
    };
  }

  report(): Report {
    const period = {
      path: "at",
      per: this.one(["day", "week", "month", "year"]),
      timeZone: this.one(["UTC", "America/Sao_Paulo", "Asia/Kathmandu"]),
    };
    return {
      by: this.#some([...ORDERED, period, period], 2),
      sum: this.#some(["cents", "cents", "big", "mixed"], 1),
      min: this.#some(ORDERED, 1),
      max: this.#some(ORDERED, 1),
    };
  }

  #key(number: number): string {
    return `k${number}${["", "", "", "\uFF5E", "\u{1F600}"][number % 5]}`;
  }

  #some<T>(values: readonly T[], countMax: number): T[] {
    return this.shuffled(values).slice(0, this.below(countMax + 1));
  }

  #index(unique: boolean): Value {
    const paths = this.shuffled([...Object.keys(SORTED), "status", "tags"]).slice(0, 1 + this.below(3));
    const rarely = (): boolean => this.below(4) === 0;
    return {
      fields: [...new Set(paths), ...(unique ? ["serial"] : [])].map((path) => {
        return {
          path,
          each: path === "tags",
          ignoreCase: rarely(),
          nulls: path !== "serial" && rarely(),
          descending: rarely(),
        };
      }),
      include: this.#some(Object.keys(VALUES), this.one([0, 5, 11])),
      where: rarely() ? this.one([{ tenant: "a" }, { "box.isPaid": null }, { cents: 2 }]) : {},
      unique,
      mixedTypes: true,
    };
  }

  /** A value that a condition takes. It may be of another field. */
  #value(path: string): Value {
    const values =
      path === "serial" ? [-60, -20, -3] : (VALUES[this.below(12) === 0 ? this.one(ORDERED) : path] ?? []);
    return this.one(path === "odd" ? [1, "1"] : values);
  }

  #equality(path: string): Test {
    const value = (): Value => (this.below(7) === 0 ? null : this.#value(path));
    if (path === "tags" && this.below(5) > 0) return ["containing", value()];
    return this.below(2) === 0
      ? ["equals", value()]
      : ["oneOf", Array.from({ length: this.below(5) }, value)];
  }

  #test(path: string): Test {
    const kind = this.below(6);
    if (kind === 0) return this.#equality(path);
    if (kind === 1) return ["not", this.#test(path)];
    const [low, high] = [this.#value(path), this.#value(path)].toSorted(compare);
    if (kind === 2 && typeof low === "string")
      return [
        "startingWith",
        Array.from(low)
          .slice(0, this.one([0, 1, 4, 1200]))
          .join(""),
      ];
    const bounds = [{ [this.one(["from", "after"])]: low }, { [this.one(["to", "before"])]: high }];
    const isOfOneType = low?.constructor === high?.constructor;
    return ["within", isOfOneType && this.below(2) === 0 ? { ...bounds[0], ...bounds[1] } : this.one(bounds)];
  }
}
