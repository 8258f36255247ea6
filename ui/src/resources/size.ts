import { bytesInWords } from '../cluster/format';
import { number } from '../text/messages';

/** "187 MB": images count in 1000, as docker's lists do. */
export function sizeInWords(bytes = 0): string {
  const [value, unit] = bytesInWords(bytes, 1000);
  return `${number(value, value < 10 ? 1 : 0)} ${unit}`;
}
