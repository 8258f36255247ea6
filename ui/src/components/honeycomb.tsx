// Tasks as cells of a comb: every second row is shifted by half a cell. One picture a node, whatever it runs.
import type { Shape } from '../state/cards';
import { shapes, signs } from './shapes';

export interface Cell {
  key: string;
  shape: Shape;
  /** A class that gives the colour: "h0" to "h11" for services, "bad", "faint", "mark". */
  tone: string;
  /** Shown while one points at it, and put into words only then. */
  label: () => string;
}

const width = 14;
const height = 12.5;

/** `perRow`: how many cells stand side by side. */
export function Comb({ cells, perRow }: { cells: readonly Cell[]; perRow: number }) {
  const rows = Math.max(1, Math.ceil(cells.length / perRow));
  const point = (event: PointerEvent) => {
    const index = Number((event.target as Element).getAttribute('data-i') ?? -1);
    (event.currentTarget as Element).closest('button')?.setAttribute('title', cells[index]?.label() ?? '');
  };
  return (
    <svg class="comb" width={perRow * width + width / 2 + 2} height={(rows - 1) * height + 16} aria-hidden="true" onPointerOver={point}>
      {cells.map(({ key, shape, tone }, i) => {
        const row = Math.floor(i / perRow);
        const x = (i % perRow) * width + (row % 2 ? width / 2 : 0);
        const [how, path] = shape === 'gone' ? signs.dot : shapes[shape];
        return <path key={key} data-i={i} class={`${how} ${tone}`} d={path} transform={`translate(${x} ${row * height})`} />;
      })}
    </svg>
  );
}
