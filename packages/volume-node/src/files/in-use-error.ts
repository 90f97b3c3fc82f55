import { HoldfastError } from "@holdfast/environment";

interface InUseOptions extends ErrorOptions {
  /** For example "process 4711". */
  readonly user?: string;
  readonly remedy: string;
}

/** Another process has the database open. */
export class InUseError extends HoldfastError<"ERR_HOLDFAST_IN_USE", { readonly location: string }> {
  static override readonly name: string = "InUseError";

  constructor(location: string, { user, remedy, ...options }: InUseOptions) {
    const message = `${location} is in use${user === undefined ? "" : ` by ${user}`}, and was left as it is: ${remedy}`;
    super("ERR_HOLDFAST_IN_USE", "conflict", message, { location }, options);
  }
}
