import { isError, type Logger, visible } from "@holdfast/environment";

/**
 * A logger for programs that have none. Warnings and errors become process warnings (`process.on("warning", …)`), which Node.js prints
 * to stderr by default. Debug and info messages are dropped.
 */
export const processWarnings: Logger = { debug: drop, info: drop, warn, error: warn };

function warn(facts: object, message: string): void {
  const { event, ...rest } = facts as { readonly event?: unknown };
  const words = Object.entries(rest).map(([name, value]) => `${name} ${formatField(value)}`);
  process.emitWarning(visible(words.length === 0 ? message : `${message}: ${words.join(", ")}`), {
    type: "HoldfastWarning",
    code: String(event),
  });
}

function formatField(value: unknown): string {
  return isError(value) ? `"${value.message}"` : String(value);
}

function drop(): void {}
