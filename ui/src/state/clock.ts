// The daemon's clock, as a signal that ticks every second while the document is visible.
import { effect, signal } from '@preact/signals';

/** Seconds since the epoch on the daemon's clock. */
export const now = signal(Date.now() / 1000);

let clockOffset = 0; // seconds that the daemon is ahead of the browser

export function setClock(engineSeconds: number): void {
  clockOffset = engineSeconds - Date.now() / 1000;
  tick();
}

export function tick(): void {
  now.value = Date.now() / 1000 + clockOffset;
}

export const visible = signal(!document.hidden);
document.addEventListener('visibilitychange', () => {
  visible.value = !document.hidden;
});

effect(() => {
  if (!visible.value) return undefined;
  tick();
  const timer = setInterval(tick, 1000);
  return () => clearInterval(timer);
});

/** Returns text such as "48 s", "12 min", "2 h" or "5 d", which is the same in both languages. */
export function formatAge(seconds: number): string {
  const s = Math.max(0, seconds);
  if (s < 90) return `${Math.round(s)} s`;
  if (s < 5400) return `${Math.round(s / 60)} min`;
  if (s < 129_600) return `${Math.round(s / 3600)} h`;
  return `${Math.round(s / 86_400)} d`;
}
