// Sizes and times as one types them for docker: "512M", "1.5G", "10s", "1m30s". A comma counts as a point: in Spanish it is one.

const steps = ['', 'K', 'M', 'G', 'T'];
const units: readonly [name: string, nanoseconds: number][] = [['h', 3600e9], ['m', 60e9], ['s', 1e9], ['ms', 1e6], ['us', 1e3], ['ns', 1]];

const plain = (text: string): string => text.trim().replace(',', '.');

/** null for what is no size. */
export function bytesOf(text: string): number | null {
  const [, value = '', unit = ''] = /^(\d+(?:\.\d+)?) ?([kmgt]?)(?:i?b)?$/i.exec(plain(text)) ?? [];
  return value ? Math.floor(Number(value) * 1024 ** steps.indexOf(unit.toUpperCase())) : null;
}

export function bytesText(bytes = 0): string {
  if (!bytes) return '';
  const step = steps.findLastIndex((_, power) => (bytes / 1024 ** power) * 100 % 1 === 0 && bytes >= 1024 ** power);
  return `${bytes / 1024 ** Math.max(step, 0)}${steps[step] ?? ''}`;
}

/** In nanoseconds; a number alone is seconds. */
export function durationOf(text: string): number | null {
  const wanted = plain(text);
  if (/^\d+(\.\d+)?$/.test(wanted)) return Math.round(Number(wanted) * 1e9);
  if (!/^(\d+(\.\d+)?(h|ms|m|us|ns|s))+$/.test(wanted)) return null;
  const parts = [...wanted.matchAll(/(\d+(?:\.\d+)?)(h|ms|m|us|ns|s)/g)];
  return Math.round(parts.reduce((sum, [, value, unit]) => sum + Number(value) * (units.find(([name]) => name === unit)?.[1] ?? 0), 0));
}

export function durationText(nanoseconds = 0): string {
  let left = nanoseconds;
  const out = units.map(([name, size]) => {
    const count = Math.floor(left / size);
    left -= count * size;
    return count ? `${count}${name}` : '';
  });
  return out.join('') || '0s';
}

/** Processors; null for what is no number. */
export const cpusOf = (text: string): number | null => (/^\d*\.?\d+$/.test(plain(text)) ? Number(plain(text)) : null);

export const countOf = (text: string): number | null => (/^\d{1,9}$/.test(text.trim()) ? Number(text) : null);
