import type { Shape } from '../state/rows';
import { type Glyph, shapes, glyphs } from './shapes';

/** A decorative icon. Screen readers skip it, so it needs adjacent text or a labelled parent. */
export function Icon({ of, tone = '' }: { of: Shape | Glyph; tone?: string }) {
  const [style, path] = of in shapes ? shapes[of as Shape] : glyphs[of as Glyph];
  return (
    <svg class={`icon ${tone}`} viewBox="0 0 16 16" aria-hidden="true">
      <path class={style} d={path} />
    </svg>
  );
}
