// Parses and formats sizes and durations in Docker's syntax: "512M", "1.5G", "10s", "1m30s". A decimal comma is
// accepted.

const steps = ['', 'K', 'M', 'G', 'T'];
const units: readonly [name: string, nanoseconds: number][] = [['h', 3600e9], ['m', 60e9], ['s', 1e9], ['ms', 1e6], ['us', 1e3], ['ns', 1]];

const normalize = (text: string): string => text.trim().replace(',', '.');

/** Returns null for an invalid size. */
export function parseBytes(text: string): number | null {
  const [, value = '', unit = ''] = /^(\d+(?:\.\d+)?) ?([kmgt]?)(?:i?b)?$/i.exec(normalize(text)) ?? [];
  return value ? Math.floor(Number(value) * 1024 ** steps.indexOf(unit.toUpperCase())) : null;
}

export function formatBytes(bytes = 0): string {
  if (!bytes) return '';
  const step = steps.findLastIndex((_, power) => (bytes / 1024 ** power) * 100 % 1 === 0 && bytes >= 1024 ** power);
  return `${bytes / 1024 ** Math.max(step, 0)}${steps[step] ?? ''}`;
}

/** Returns nanoseconds. A number without a unit means seconds. */
export function parseDuration(text: string): number | null {
  const normalized = normalize(text);
  if (/^\d+(\.\d+)?$/.test(normalized)) return Math.round(Number(normalized) * 1e9);
  if (!/^(\d+(\.\d+)?(h|ms|m|us|ns|s))+$/.test(normalized)) return null;
  const parts = [...normalized.matchAll(/(\d+(?:\.\d+)?)(h|ms|m|us|ns|s)/g)];
  return Math.round(parts.reduce((sum, [, value, unit]) => sum + Number(value) * (units.find(([name]) => name === unit)?.[1] ?? 0), 0));
}

export function formatDuration(nanoseconds = 0): string {
  let remaining = nanoseconds;
  const out = units.map(([name, size]) => {
    const count = Math.floor(remaining / size);
    remaining -= count * size;
    return count ? `${count}${name}` : '';
  });
  return out.join('') || '0s';
}

/** Returns null for an invalid number. */
export const parseCpus = (text: string): number | null => (/^\d*\.?\d+$/.test(normalize(text)) ? Number(normalize(text)) : null);

export const parseCount = (text: string): number | null => (/^\d{1,9}$/.test(text.trim()) ? Number(text) : null);
