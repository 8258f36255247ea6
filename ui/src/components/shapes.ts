// The 16 by 16 icons for task states and buttons. Each is a single path that is filled ("f"), stroked ("l") or dashed
// ("d"), which keeps a honeycomb with thousands of cells small.
import type { Shape } from '../state/rows';

type Drawing = readonly [how: 'f' | 'l' | 'd', path: string];

const cell = 'M8 .7 14.3 4.35v7.3L8 15.3 1.7 11.65v-7.3z';

export const shapes: Record<Shape, Drawing> = {
  run: ['f', cell],
  start: ['f', `${cell}M8 2.55 12.7 5.3V8H3.3V5.3z`],
  prep: ['f', `${cell}M8 2.55 12.7 5.3v5.4L8 13.45 3.3 10.7V5.3zM8 5.9a2.1 2.1 0 1 0 0 4.2 2.1 2.1 0 0 0 0-4.2z`],
  wait: ['d', 'M8 1.3 13.8 4.65v6.7L8 14.7 2.2 11.35v-6.7z'],
  fail: ['l', 'M3.5 3.5l9 9M12.5 3.5l-9 9'],
  gone: ['l', 'M2.5 8h11M9.5 4l4 4-4 4'],
  lost: ['l', 'M5.4 5.6a2.6 2.6 0 1 1 3.9 2.2c-.9.5-1.3 1-1.3 1.9M8 13v.01'],
  done: ['l', 'M3 8.5l3.5 3.5L13 4.5'],
};

export const glyphs = {
  back: ['l', 'M10 3 5 8l5 5'],
  theme: ['f', 'M8 1.2a6.8 6.8 0 1 0 0 13.6A6.8 6.8 0 0 0 8 1.2zM8 2.8v10.4A5.2 5.2 0 0 1 8 2.8z'],
  ok: ['l', 'M3 8.5l3.5 3.5L13 4.5'],
  plug: ['l', 'M5.5 1.5V5M10.5 1.5V5M3.5 5h9v2.5a4.5 4.5 0 0 1-9 0zM8 12v2.5'],
  cut: ['l', 'M5 8h1M10 8h1M9.5 3.5l-3 9M4.8 8a1.8 1.8 0 1 1-3.6 0 1.8 1.8 0 0 1 3.6 0zM14.8 8a1.8 1.8 0 1 1-3.6 0 1.8 1.8 0 0 1 3.6 0z'],
  dot: ['f', 'M8 6.4a1.6 1.6 0 1 0 0 3.2 1.6 1.6 0 0 0 0-3.2z'],
  search: ['l', 'M11 11l3.5 3.5M7 2a5 5 0 1 0 0 10A5 5 0 0 0 7 2z'],
  user: ['l', 'M8 2a3 3 0 1 0 0 6 3 3 0 0 0 0-6zM2.5 14c.7-2.3 2.8-3.3 5.5-3.3s4.8 1 5.5 3.3'],
  stop: ['f', 'M4 4h8v8H4z'],
  close: ['l', 'M4 4l8 8M12 4l-8 8'],
} satisfies Record<string, Drawing>;

export type Glyph = keyof typeof glyphs;
