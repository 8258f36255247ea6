// The light or dark theme. It follows the system unless the user chooses one.
import { computed, effect, signal } from '@preact/signals';
import { savePreference, loadPreference } from '../state/preferences';

const choices = ['auto', 'light', 'dark'] as const;
export type Theme = (typeof choices)[number];

export const theme = signal<Theme>(loadPreference('theme', choices) ?? 'auto');

const system = matchMedia('(prefers-color-scheme: dark)');
const systemDark = signal(system.matches);
system.addEventListener('change', () => {
  systemDark.value = system.matches;
});
export const dark = computed(() => (theme.value === 'auto' ? systemDark.value : theme.value === 'dark'));

effect(() => {
  if (theme.value === 'auto') delete document.documentElement.dataset['theme'];
  else document.documentElement.dataset['theme'] = theme.value;
  savePreference('theme', theme.value);
});

export function nextTheme(): void {
  theme.value = choices[(choices.indexOf(theme.value) + 1) % choices.length] ?? 'auto';
}

/** Returns the present value of a color token, for code that paints without CSS. */
export function resolveColor(token: string): string {
  const probe = document.createElement('i');
  probe.style.color = `var(${token})`;
  document.body.append(probe);
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}
