// Media queries as signals. The style sheets use the same breakpoints.
import { signal } from '@preact/signals';

function mediaSignal(query: string) {
  const media = matchMedia(query);
  const matches = signal(media.matches);
  media.addEventListener('change', () => {
    matches.value = media.matches;
  });
  return matches;
}

/** Phones get one column, and panels become sheets. */
export const narrow = mediaSignal('(max-width: 760px)');
/** Tablets and half-screen windows. */
export const medium = mediaSignal('(max-width: 1180px)');
export const reducedMotion = mediaSignal('(prefers-reduced-motion: reduce)');
