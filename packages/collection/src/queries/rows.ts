/* The rows of a range from an ordinary scan, where the store's own cursor is out of reach: in a transaction, a snapshot or a client. */
import { type RowCursor, USER_KEY_BYTES_MAX } from "@holdfast/item-store/internal";
import { RECORDS } from "../layout.ts";
import type { Reads } from "../ports.ts";
import type { RecordRange } from "../types.ts";

/** One visit passes at most this many rows, so that its caller can let the event loop turn. */
const ROWS_MAX = 256;

const encoder = new TextEncoder();

export function rowsOf(items: Reads, range: RecordRange): RowCursor {
  // Records take longer to decode than to read again, and would push the entries of indexes out of the cache.
  if (items.rows !== undefined) return items.rows(range, range.prefix?.startsWith(RECORDS) === true);
  const [scan, key] = [items.scan(range), new Uint8Array(USER_KEY_BYTES_MAX)];
  const keyView = new DataView(key.buffer);
  return {
    async visit(visitor) {
      for (let count = 0; count < ROWS_MAX; count += 1) {
        const step = await scan.next();
        if (step.done === true) return false;
        const { value: values, expiresAtMs } = step.value;
        const loadKey = (): number => encoder.encodeInto(step.value.key, key).written;
        const valuesView = new DataView(values.buffer, values.byteOffset, values.length);
        const mayExpire = expiresAtMs !== undefined;
        if (
          !visitor.see({
            key,
            keyView,
            loadKey,
            values,
            valuesView,
            valueStart: 0,
            valueEnd: values.length,
            mayExpire,
          })
        )
          break;
      }
      return true;
    },
    close: async () => void (await scan.return()),
  };
}
