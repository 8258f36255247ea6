import type { Shape } from '../state/cards';
import { type Sign, shapes, signs } from './shapes';

/** Never alone: words stand beside it, or a label on what holds it. */
export function Icon({ of, tone = '' }: { of: Shape | Sign; tone?: string }) {
  const [how, path] = of in shapes ? shapes[of as Shape] : signs[of as Sign];
  return (
    <svg class={`icon ${tone}`} viewBox="0 0 16 16" aria-hidden="true">
      <path class={how} d={path} />
    </svg>
  );
}
