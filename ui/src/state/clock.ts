// What time the engine has, and ages that go on by themselves: only the text that shows one is written again.
import { effect, signal } from '@preact/signals';

/** Seconds since 1970 by the engine's clock. */
export const now = signal(Date.now() / 1000);

let ahead = 0; // seconds by which the engine's clock is ahead of ours

export function setClock(engineSeconds: number): void {
  ahead = engineSeconds - Date.now() / 1000;
  tick();
}

export function tick(): void {
  now.value = Date.now() / 1000 + ahead;
}

const visible = signal(!document.hidden);
document.addEventListener('visibilitychange', () => {
  visible.value = !document.hidden;
});

effect(() => {
  if (!visible.value) return undefined;
  tick();
  const timer = setInterval(tick, 1000);
  return () => clearInterval(timer);
});

/** "48 s", "12 min", "2 h", "5 d": the same in both languages. */
export function span(seconds: number): string {
  const s = Math.max(0, seconds);
  if (s < 90) return `${Math.round(s)} s`;
  if (s < 5400) return `${Math.round(s / 60)} min`;
  if (s < 129_600) return `${Math.round(s / 3600)} h`;
  return `${Math.round(s / 86_400)} d`;
}
