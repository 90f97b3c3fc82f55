/* Seeded schemas of Zod, Valibot and ArkType, each with a source of inputs. */
import { randomUUID } from "node:crypto";
import { type, type Type } from "arktype";
import * as v from "valibot";
import * as z from "zod";
import type { Choices } from "./choices.ts";

/** A record or a part of it, before or after the schema. */
// oxlint-disable-next-line typescript/no-explicit-any -- the shapes are drawn at run time
export type Value = any;

/** One schema in all libraries. */
export interface Drawn {
  readonly zod: z.ZodType;
  readonly valibot: v.GenericSchema;
  /** Made when it is asked for, because that is slow. */
  arktype(): Type<Value>;
  /** No input equals an earlier one, or a result. */
  input(): Value;
}

const hash = (password: string) => `hash(${password})$${randomUUID()}`;
const toCents = (euros: number) => Math.round(euros * 100);
const toSeconds = (ms: number) => Math.round(ms / 1000);
const escape = (text: string) => text.replaceAll("&", "&amp;");
const isTicked = (box: unknown) => box === "on";
const toDate = (at: Value) => new Date(at);
const arkOf = (definition: Value): Type<Value> => type.raw(definition) as Value;
const withTotal = (line: Value) => ({ ...line, total: 3 * line.count });

export class Schemas {
  readonly #choices: Choices;
  readonly #kinds: "all" | "settling";
  #count = 0;

  /** @param kinds - "settling" draws only conversions that leave their own result as it is. */
  constructor(choices: Choices, kinds: "all" | "settling" = "all") {
    this.#choices = choices;
    this.#kinds = kinds;
  }

  record(depth: number = 0): Drawn {
    const names = ["a", "b", "c", "d"].slice(0, 2 + this.#choices.below(3));
    const fields = {
      count: this.#plainNumber(),
      ...Object.fromEntries(names.map((name) => [name, this.#field(depth)])),
    };
    const plain = this.#object(fields);
    if (this.#choices.below(2) === 0) return plain;
    return {
      ...plain,
      zod: plain.zod.transform(withTotal),
      valibot: v.pipe(plain.valibot, v.transform(withTotal)),
      arktype: () => plain.arktype().pipe(withTotal),
    };
  }

  #field(depth: number): Drawn {
    const nested = [() => this.record(depth + 1), () => this.#array(depth + 1), () => this.#union()];
    return depth < 2 && this.#choices.below(2) === 0 ? this.#choices.one(nested)() : this.#leaf();
  }

  #plainNumber(): Drawn {
    return this.#of(
      z.number(),
      v.number(),
      () => type("number"),
      (next) => next,
    );
  }

  #leaf(): Drawn {
    const [text, number] = [z.string(), z.number()];
    const converted = <T>(
      zod: z.ZodType<T>,
      valibot: v.GenericSchema<T>,
      arktype: Value,
      convert: (input: T) => unknown,
    ) =>
      [
        zod.transform(convert),
        v.pipe(valibot, v.transform(convert)),
        () => arkOf(arktype).pipe(convert as Value),
      ] as const;
    const repeating = [
      () => this.#of(...converted(number, v.number(), "number", toCents), (next) => next + 0.25),
      () => this.#of(...converted(number, v.number(), "number", toSeconds), (next) => 1000 * next + 0.5),
      () => this.#of(...converted(text, v.string(), "string", hash), (next) => `secret ${next}`),
      () => this.#of(...converted(text, v.string(), "string", escape), (next) => `R&D ${next}`),
      () =>
        this.#of(...converted(z.unknown(), v.unknown(), "unknown", isTicked), (next) =>
          next % 2 ? "on" : "off",
        ),
      () =>
        this.#of(
          ...converted(
            text.default("none"),
            v.optional(v.string(), "none") as never,
            "string | undefined",
            hash,
          ),
          (next) => (next % 2 ? `secret ${next}` : undefined),
        ),
    ];
    const settling = [
      () =>
        this.#of(
          text.toLowerCase(),
          v.pipe(v.string(), v.toLowerCase()),
          () => arkOf("string.lower"),
          (next) => `Ada ${next}`,
        ),
      () =>
        this.#of(
          text.default("new"),
          v.optional(v.string(), "new"),
          () => arkOf("string | undefined").pipe((given: Value) => given ?? "new"),
          (next) => (next % 2 ? `${next}` : undefined),
        ),
      () =>
        this.#of(
          z.coerce.date(),
          v.pipe(v.unknown(), v.transform(toDate)),
          () => arkOf("string | Date").pipe(toDate),
          (next) => new Date(1e9 * next).toISOString(),
        ),
    ];
    return this.#choices.one(this.#kinds === "all" ? [...repeating, ...settling] : settling)();
  }

  #of(
    zod: z.ZodType,
    valibot: v.GenericSchema,
    arktype: Drawn["arktype"],
    inputOf: (next: number) => unknown,
  ): Drawn {
    const input = () => inputOf((this.#count += 1));
    return { zod, valibot, arktype, input };
  }

  #object(fields: Record<string, Drawn>): Drawn {
    const each = <T>(of: (field: Drawn) => T) =>
      Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, of(field)]));
    return {
      zod: z.object(each(({ zod }) => zod)),
      valibot: v.object(each(({ valibot }) => valibot)),
      arktype: () => arkOf({ "+": "delete", ...each((field) => field.arktype()) }),
      input: () => each((field) => field.input()),
    };
  }

  #union(): Drawn {
    const members = ["card", "cash"].map((kind) =>
      this.#object({
        kind: this.#of(
          z.literal(kind),
          v.literal(kind),
          () => arkOf(`'${kind}'`),
          () => kind,
        ),
        x: this.#leaf(),
        [kind]: this.#leaf(),
      }),
    );
    const input = () => this.#choices.one(members).input();
    return {
      zod: z.union(members.map(({ zod }) => zod)),
      valibot: v.union(members.map(({ valibot }) => valibot)),
      arktype: () => members.map((member) => member.arktype()).reduce((one, other) => one.or(other)),
      input,
    };
  }

  #array(depth: number): Drawn {
    const element = this.#choices.below(3) === 0 ? this.#leaf() : this.record(depth);
    return {
      zod: z.array(element.zod),
      valibot: v.array(element.valibot),
      arktype: () => element.arktype().array(),
      input: () => Array.from({ length: this.#choices.below(4) }, () => element.input()),
    };
  }
}
