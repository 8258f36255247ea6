// Which of the three layouts the window has room for. The same limits stand in the style sheets.
import { signal } from '@preact/signals';

function matching(query: string) {
  const media = matchMedia(query);
  const found = signal(media.matches);
  media.addEventListener('change', () => {
    found.value = media.matches;
  });
  return found;
}

/** A phone: one column, panels are sheets. */
export const narrow = matching('(max-width: 760px)');
/** A tablet, or half a screen. */
export const medium = matching('(max-width: 1180px)');
export const calm = matching('(prefers-reduced-motion: reduce)');
