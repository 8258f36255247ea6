// Draws a node's tasks as hexagonal cells in a single SVG element.
import type { Shape } from '../state/rows';
import { shapes, glyphs } from './shapes';

export interface Cell {
  key: string;
  shape: Shape;
  /** The color class: "h0" to "h11" for services, or "bad", "faint" or "mark". */
  tone: string;
  /** The tooltip, which is computed on hover. */
  label: () => string;
}

const width = 14;
const height = 12.5;

/** `perRow` is the number of cells in each row. */
export function Honeycomb({ cells, perRow }: { cells: readonly Cell[]; perRow: number }) {
  const rows = Math.max(1, Math.ceil(cells.length / perRow));
  const showTooltip = (event: PointerEvent) => {
    const index = Number((event.target as Element).getAttribute('data-i') ?? -1);
    (event.currentTarget as Element).closest('button')?.setAttribute('title', cells[index]?.label() ?? '');
  };
  return (
    <svg class="honeycomb" width={perRow * width + width / 2 + 2} height={(rows - 1) * height + 16} aria-hidden="true" onPointerOver={showTooltip}>
      {cells.map(({ key, shape, tone }, i) => {
        const row = Math.floor(i / perRow);
        const x = (i % perRow) * width + (row % 2 ? width / 2 : 0);
        const [style, path] = shape === 'gone' ? glyphs.dot : shapes[shape];
        return <path key={key} data-i={i} class={`${style} ${tone}`} d={path} transform={`translate(${x} ${row * height})`} />;
      })}
    </svg>
  );
}
