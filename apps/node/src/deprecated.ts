/* Undocumented names that a release exported. They keep working. This list never grows. */
export {
  /** @deprecated Not part of the public interface. */
  DEFAULT_MEMBER_TIMING,
  /** @deprecated Not part of the public interface. */
  type TuneRequest,
} from "@holdfast/volume/internal";
export {
  /** @deprecated Not part of the public interface. */
  DEFAULT_LISTEN_ADDRESS,
} from "@holdfast/volume-node/locations";
