/* The adapter beside each major version of Keyv. It decides by the version that it imports, so Keyv 5 needs a second copy of its modules. */
import { createRequire, registerHooks } from "node:module";
import { pathToFileURL } from "node:url";
import { Keyv } from "keyv";
import { Keyv as Keyv5 } from "keyv-5";
import { createKeyv } from "../src/keyv.ts";

/** One version of Keyv, and the `createKeyv` that makes its instances. Both have the types of the latest version. */
export interface KeyvVersion {
  readonly version: number;
  readonly Keyv: typeof Keyv;
  readonly createKeyv: typeof createKeyv;
}

const MARK = "?keyv-5";

const hooks = registerHooks({
  resolve(specifier, context, next) {
    if (context.parentURL?.endsWith(MARK) !== true) return next(specifier, context);
    if (specifier === "keyv") return next("keyv-5", context);
    return next(specifier.startsWith("./keyv") ? specifier + MARK : specifier, context);
  },
});
const url = pathToFileURL(createRequire(import.meta.url).resolve("@holdfast/adapters/keyv")).href + MARK;
const copy = (await import(url).finally(() => hooks.deregister())) as Pick<KeyvVersion, "createKeyv">;

/** The adapter in a program that has Keyv 5. */
export const KEYV_5: KeyvVersion = {
  version: 5,
  Keyv: Keyv5 as unknown as typeof Keyv,
  createKeyv: copy.createKeyv,
};

/** All versions that the adapter supports. */
export const KEYV_VERSIONS: readonly KeyvVersion[] = [KEYV_5, { version: 6, Keyv, createKeyv }];
