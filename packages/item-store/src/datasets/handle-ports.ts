/* Finds the port behind a `Dataset` that a program passes as an argument, such as that of `transaction.in`. */
import { invariant, wrongType } from "@holdfast/environment/internal";
import type { DatasetPort } from "../handles/dataset-port.ts";

/** The port of each `Dataset`. */
export const PORTS: WeakMap<object, DatasetPort> = new WeakMap();

/** The port of a `Dataset`. */
export function portOf(dataset: object): DatasetPort {
  const port = PORTS.get(dataset);
  invariant(port !== undefined, "each dataset has a port");
  return port;
}

/** The port of the argument `name`. @throws TypeError unless it is a dataset of this store. */
export function portIn(store: DatasetPort["store"], name: string, dataset: unknown): DatasetPort {
  const port = PORTS.get(Object(dataset));
  if (port === undefined) throw wrongType(name, "a dataset, as returned by volume.dataset()", dataset);
  if (port.store !== store)
    throw new TypeError(`${name} belongs to another volume, or to another opening of this one`);
  return port;
}
