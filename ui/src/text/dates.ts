import { language } from './messages';

/** Converts an RFC 3339 time to seconds since the epoch. A missing time, and Docker's year 1, become 0. */
export const secondsOf = (time: string | undefined): number => Math.max(0, Date.parse(time ?? '') / 1000 || 0);

export const formatTime = (seconds: number): string => new Date(seconds * 1000).toLocaleString(language.value, { dateStyle: 'medium', timeStyle: 'short' });
