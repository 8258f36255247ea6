// Formats sizes and CPU usage.
import { formatNumber } from './messages';

const units = ['B', 'KB', 'MB', 'GB', 'TB'] as const;

function formatBytes(bytes: number, step: number): string {
  let value = bytes;
  let unit = 0;
  while (value >= step && unit < units.length - 1) {
    value /= step;
    unit += 1;
  }
  return `${formatNumber(value, value < 10 ? 1 : 0)} ${units[unit]}`;
}

/** Uses powers of 1000, as `docker images` does. */
export const formatSize = (bytes = 0): string => formatBytes(bytes, 1000);

/** Uses powers of 1024, so 17179869184 is 16 GB. */
export const formatMemory = (bytes = 0): string => formatBytes(bytes, 1024);

/** One core is 100 %. */
export const formatCpu = (cores = 0): string => `${formatNumber(cores * 100, cores < 0.1 ? 1 : 0)} %`;
