// Draws one plot with uPlot, a separate bundle that is loaded on first use. It must share no code with the application.
import Plot from 'uplot';

export interface PlotOptions {
  times: number[];
  lines: { label: string; color: string; values: (number | null)[] }[];
  /** Vertical rules, such as deployments. */
  marks: { time: number; color: string }[];
  colors: { text: string; grid: string };
  /** The smallest top of the scale, which keeps idle noise flat. */
  minTop: number;
  /** Ticks are powers of two, as for memory. */
  isBinary: boolean;
  formatValue: (value: number) => string;
  formatTick: (seconds: number) => string;
  /** Called with the index of the point under the pointer. */
  onPoint: (index: number | null) => void;
}

const height = 168;
const binarySteps = Array.from({ length: 50 }, (_, power) => 2 ** power);

function drawMarks(plot: Plot, marks: PlotOptions['marks']): void {
  const { ctx, bbox } = plot;
  ctx.save();
  ctx.lineWidth = devicePixelRatio;
  ctx.setLineDash([3 * devicePixelRatio, 3 * devicePixelRatio]);
  for (const { time, color } of marks) {
    const x = Math.min(Math.max(plot.valToPos(time, 'x', true), bbox.left), bbox.left + bbox.width);
    ctx.strokeStyle = color;
    ctx.beginPath();
    ctx.moveTo(x, bbox.top);
    ctx.lineTo(x, bbox.top + bbox.height);
    ctx.stroke();
  }
  ctx.restore();
}

/** Returns a function that removes the plot. */
export function draw(container: HTMLElement, { times, lines, marks, colors, minTop, isBinary, formatValue, formatTick, onPoint }: PlotOptions): () => void {
  const axis = { stroke: colors.text, font: '12px system-ui, sans-serif', ticks: { show: false }, grid: { stroke: colors.grid, width: 1 } };
  // A line needs two points, so a point between two gaps is drawn by itself.
  const isolated = (values: (number | null)[]) => values.flatMap((value, i) => (value !== null && (values[i - 1] ?? null) === null && (values[i + 1] ?? null) === null ? [i] : []));
  const plot = new Plot({
    width: container.clientWidth,
    height,
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    scales: { y: { range: (_, _min, max) => [0, Math.max((max ?? 0) * 1.1, minTop)] } },
    axes: [
      { ...axis, size: 28, space: 88, grid: { show: false }, values: (_, ticks) => ticks.map(formatTick) },
      { ...axis, size: 68, ...(isBinary && { incrs: binarySteps }), values: (_, ticks) => ticks.map(formatValue) },
    ],
    series: [{}, ...lines.map(({ label, color, values }) => ({ label, stroke: color, width: 1.5, points: { show: false, size: 5, fill: color, filter: () => isolated(values) } }))],
    hooks: { draw: [(self) => drawMarks(self, marks)], setCursor: [(self) => onPoint(self.cursor.idx ?? null)] },
  }, [times, ...lines.map(({ values }) => values)], container);
  const observer = new ResizeObserver(() => plot.setSize({ width: container.clientWidth, height }));
  observer.observe(container);
  return () => {
    observer.disconnect();
    plot.destroy();
  };
}
