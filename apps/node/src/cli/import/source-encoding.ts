/* Carries the recorded encoding from an export to the dataset that an import fills, so that its text `1.10` is not read as a number there. */
import { pathOperand, suggestedCommand, unlessError, withoutSecrets } from "@holdfast/environment/internal";
import { ENCODINGS } from "@holdfast/records";
import { setProperties } from "@holdfast/remote";
import { UsageError } from "@holdfast/text";
import { boundEncodingOf, recordedEncodingOf, VALUES_PROPERTY } from "@holdfast/values";
import type { CommandAccess } from "@holdfast/volume-node";
import type { Properties, ValueForm } from "../input/readable-items.ts";
import { infoOf } from "../output/structured-text.ts";
import { firstItems } from "../reach/present-items.ts";

interface Target {
  readonly url: string;
  readonly dataset: string;
  readonly form: ValueForm;
  readonly isDryRun: boolean;
}

/**
 * Records the encoding of an export in a dataset that has neither a record nor items. Resolves with the properties that then apply.
 *
 * @throws {@link UsageError} if programs would read the values in another encoding.
 */
export async function adoptEncoding(
  access: CommandAccess,
  { url, dataset, form, isDryRun }: Target,
  { encoding, where }: { readonly encoding: string; readonly where: string },
): Promise<Properties> {
  let user = (await infoOf(access, dataset))?.user ?? {};
  const wanted = form === "string" ? "json" : encoding;
  if (
    boundEncodingOf(dataset, user) === undefined &&
    (await firstItems(access, dataset, { limit: 1 }))?.length === 0
  ) {
    const added = { [VALUES_PROPERTY]: wanted };
    const changes = { isReadOnly: undefined, isPlaceholder: undefined, user: added };
    const recording = isDryRun
      ? Promise.resolve(undefined)
      : access.call(setProperties, { name: dataset, changes, keepsPresent: true });
    // Programs read JSON by default, so such values may be imported without the right to record that.
    const info = await (wanted === "json" ? unlessError(recording, "ERR_HOLDFAST_CLIENT_DENIED") : recording);
    // A program may have recorded its own encoding meanwhile.
    user = info?.user ?? { ...user, ...added };
  }
  const own = user[VALUES_PROPERTY] ?? recordedEncodingOf(user);
  // Bytes hold every value, and a record of another name binds no program.
  const takesAll = own !== undefined && (own === "bytes" || !ENCODINGS.includes(own));
  if (form === "raw" || takesAll || (own ?? "json") === wanted) return user;
  const property = `${VALUES_PROPERTY}=${wanted}`;
  const change = suggestedCommand([
    "holdfast",
    "dataset",
    "set",
    pathOperand(withoutSecrets(url)),
    dataset,
    "--property",
    property,
  ]);
  const found = own === undefined ? "has items, and has recorded no encoding" : `has the encoding "${own}"`;
  throw new UsageError(
    `${where}: the export has the encoding "${wanted}", but "${dataset}" ${found}: import into a new dataset, or add --raw to store the values anyway. If its items fit "${wanted}", record that: ${change}`,
  );
}
