/*
 * The few web globals that every JavaScript host has and the ES library does not declare, for packages that
 * compile without DOM or Node.js types. Structurally compatible with the platform's own declarations.
 */
declare global {
  /** Tells that a wait is no longer wanted. */
  interface AbortSignal {
    readonly aborted: boolean;
    // oxlint-disable-next-line typescript/no-explicit-any -- the platform declares it so
    readonly reason: any;
    addEventListener(type: "abort", listener: () => void, options?: { once?: boolean }): void;
    removeEventListener(type: "abort", listener: () => void): void;
  }
}

/** Encodes text as UTF-8 and decodes it. Invalid UTF-8 is refused. */
export interface Utf8 {
  encode(text: string): Uint8Array;
  /** @throws TypeError when the bytes are not valid UTF-8. */
  decode(bytes: Uint8Array): string;
}

interface TextCodecs {
  readonly TextEncoder: new () => {
    encode(text: string): Uint8Array;
    encodeInto(text: string, target: Uint8Array): { read: number; written: number };
  };
  readonly TextDecoder: new (
    label: string,
    options: { fatal: boolean; ignoreBOM: boolean },
  ) => { decode(bytes: Uint8Array): string };
}

// Every supported runtime has the globals `TextEncoder` and `TextDecoder`; only their types are missing here.
const codecs = globalThis as unknown as TextCodecs;
const encoder = new codecs.TextEncoder();
const decoder = new codecs.TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/**
 * V8 keeps byte arrays up to this length in its heap. Texts this short are encoded by hand, because `TextEncoder`
 * allocates memory outside the heap, at several times the cost.
 */
export const HEAP_BYTES_MAX = 64;

/** The UTF-8 codec of this runtime. */
export const utf8: Utf8 = {
  encode(text) {
    if (text.length > HEAP_BYTES_MAX) return encoder.encode(text);
    const bytes = new Uint8Array(text.length);
    let bits = 0;
    for (let index = 0; index < text.length; index += 1) bits |= bytes[index] = text.charCodeAt(index);
    return bits < 0x80 ? bytes : encoder.encode(text);
  },
  decode: (bytes) => decoder.decode(bytes),
};

/** Writes a text as UTF-8, and returns the number of bytes; undefined if they do not fit. */
export function writeUtf8(text: string, target: Uint8Array): number | undefined {
  const { read, written } = encoder.encodeInto(text, target);
  return read === text.length ? written : undefined;
}

/** A signal and the means to abort it: the platform's `AbortController`. */
export interface Aborter {
  readonly signal: AbortSignal;
  /** Aborts the signal. Later calls do nothing. */
  abort(reason?: unknown): void;
}

const controllers = globalThis as unknown as { readonly AbortController: new () => Aborter };

/** Creates an `AbortController`. */
export function makeAborter(): Aborter {
  return new controllers.AbortController();
}

interface WarningHost {
  readonly process?: { emitWarning?(message: string, options: { type: string; code: string }): void };
  readonly console: { warn(message: string): void };
}

const host = globalThis as unknown as WarningHost;

/** Tells the programmer of a mistake that does not stop the call: as a warning of the process, or on the console of a host without one. */
export function warnProgrammer(code: string, message: string): void {
  if (host.process?.emitWarning === undefined) host.console.warn(message);
  else host.process.emitWarning(message, { type: "HoldfastWarning", code });
}
