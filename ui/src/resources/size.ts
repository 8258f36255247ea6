import { scaleBytes } from '../cluster/format';
import { formatNumber } from '../text/messages';

/** Formats a size such as "187 MB" in powers of 1000, as `docker images` does. */
export function formatSize(bytes = 0): string {
  const [value, unit] = scaleBytes(bytes, 1000);
  return `${formatNumber(value, value < 10 ? 1 : 0)} ${unit}`;
}
