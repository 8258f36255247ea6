// Plots of CPU, memory, network and disk usage over time, with deployments and failures marked.
import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import { LoadState } from '../components/page';
import { formatTime, secondsOf } from '../text/dates';
import { defineMessages, language } from '../text/messages';
import { formatCpu, formatMemory, formatSize } from '../text/sizes';
import { dark, resolveColor } from '../theme/theme';
import { type HistoryEvent, type Metric, type Scope, type Series, type Usage, hourSeconds, isFailure, periodSeconds, useHistory } from './history_api';
import { MissingHistory, PeriodChoice } from './period';
import { describeHistoryEvent, useEvents } from './timeline';

const msg = defineMessages({
  title: ['Usage', 'Uso'],
  cpu: ['CPU', 'CPU'],
  memory: ['Memory', 'Memoria'],
  network: ['Network', 'Red'],
  disk: ['Disk activity', 'Actividad del disco'],
  space: ['Disk space used', 'Espacio usado en el disco'],
  NetworkIn: ['received', 'recibido'],
  NetworkOut: ['sent', 'enviado'],
  DiskRead: ['read', 'leído'],
  DiskWrite: ['written', 'escrito'],
  others: ['others', 'otros'],
  deployment: ['deployment', 'despliegue'],
  failure: ['failure', 'fallo'],
  none: ['No usage has been recorded in this period yet.', 'Todavía no se ha registrado uso en este periodo.'],
  note: ['100 % is one core.', '100 % es un núcleo.'],
});

type Values = (number | null)[];

interface Line {
  label: string;
  values: Values;
}

interface Chart {
  title: string;
  lines: Line[];
  format: (value: number) => string;
  minTop: number;
}

const maxLines = 6;
const formatRate = (bytes: number): string => `${formatSize(bytes)}/s`;
const latestOf = (values: Values): number | null => values.findLast((value) => value !== null) ?? null;

function sum(series: readonly Series[], metric: Metric): Values {
  const out: Values = [];
  for (const item of series) item[metric]?.Mean.forEach((value, i) => { out[i] = value === null ? out[i] ?? null : (out[i] ?? 0) + value; });
  return out;
}

function chartsOf(all: readonly Series[]): Chart[] {
  const peak = (item: Series) => Math.max(0, ...item.Memory?.Mean.map((value) => value ?? 0) ?? []);
  const series = [...all].sort((a, b) => peak(b) - peak(a));
  const named = series.length > maxLines ? maxLines - 1 : maxLines;
  const each = (metric: Metric): Line[] => [
    ...series.slice(0, named).map((item) => ({ label: item.Service || item.Owner || (item.Node ?? ''), values: sum([item], metric) })),
    { label: msg('others'), values: sum(series.slice(named), metric) },
  ];
  const totals = (...metrics: ('NetworkIn' | 'NetworkOut' | 'DiskRead' | 'DiskWrite')[]) => metrics.map((metric) => ({ label: msg(metric), values: sum(series, metric) }));
  const charts = [
    { title: msg('cpu'), lines: each('CPU'), format: formatCpu, minTop: 0.02 },
    { title: msg('memory'), lines: each('Memory'), format: formatMemory, minTop: 2 ** 20 },
    { title: msg('network'), lines: totals('NetworkIn', 'NetworkOut'), format: formatRate, minTop: 1000 },
    { title: msg('disk'), lines: totals('DiskRead', 'DiskWrite'), format: formatRate, minTop: 1000 },
    { title: msg('space'), lines: each('DiskUsed'), format: formatMemory, minTop: 2 ** 20 },
  ];
  return charts.map((chart) => ({ ...chart, lines: chart.lines.filter(({ values }) => latestOf(values) !== null) })).filter(({ lines }) => lines.length);
}

function formatTick(seconds: number): string {
  const format = periodSeconds.peek() > 24 * hourSeconds ? { month: 'short', day: 'numeric' } as const : { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' } as const;
  return new Date(seconds * 1000).toLocaleString(language.peek(), format);
}

function Figure({ chart: { title, lines, format, minTop }, usage, marks }: { chart: Chart; usage: Usage; marks: readonly HistoryEvent[] }) {
  const container = useRef<HTMLDivElement>(null);
  const point = useSignal<number | null>(null);
  const { Start, Step } = usage;
  useEffect(() => {
    let remove: (() => void) | undefined;
    let isCurrent = true;
    void import('./plot').then(({ draw }) => {
      if (!isCurrent || !container.current) return;
      const [bad, mark] = [resolveColor('--bad'), resolveColor('--edge')];
      remove = draw(container.current, {
        times: lines[0]?.values.map((_, i) => Start + i * Step) ?? [],
        lines: lines.map((line, i) => ({ ...line, color: resolveColor(`--s${i}`) })),
        marks: marks.map((event) => ({ time: secondsOf(event.Time), color: isFailure(event) ? bad : mark })),
        colors: { text: resolveColor('--muted'), grid: resolveColor('--line') },
        minTop, isBinary: format === formatMemory, formatValue: format, formatTick, onPoint: (index) => { point.value = index; },
      });
    });
    return () => {
      isCurrent = false;
      remove?.();
    };
  }, [usage, marks[0]?.Time, dark.value, language.value]);
  const index = point.value;
  const time = Start + (index ?? 0) * Step;
  const marked = marks.filter((event) => Math.abs(secondsOf(event.Time) - time - Step / 2) <= Step).map(describeHistoryEvent);
  return (
    <figure class="plot" aria-label={title}>
      <figcaption><h3>{title}</h3><span class="muted small cut">{index !== null && [formatTime(time), ...new Set(marked)].join(' \u00b7 ')}</span></figcaption>
      <div class="canvas" ref={container} />
      <ul class="plot-legend small">
        {lines.map(({ label, values }, i) => {
          const value = index === null ? latestOf(values) : values[index] ?? null;
          return <li key={i} class={`h${i}`}><i /><span class="muted">{label}</span> {value === null ? '\u2013' : format(value)}</li>;
        })}
      </ul>
    </figure>
  );
}

/** With `isHost`, it shows the whole node that `scope` names. */
export function UsagePlots({ scope, isHost = false }: { scope: Scope; isHost?: boolean }) {
  const seconds = periodSeconds.value;
  const query = { ...scope, points: String(Math.min(seconds / 60, 288)), hosts: isHost ? '1' : '' };
  const usage = useHistory<Usage>('usage', query, seconds, { pollMs: 30_000, ignoresEvents: true });
  const events = useEvents(scope).value?.Events ?? [];
  const marks = events.filter((event) => isFailure(event) || event.Type === 'deployed' || event.Type === 'updated');
  const { value } = usage;
  const charts = chartsOf(value?.Series ?? []);
  return (
    <section class="usage-plots">
      <div class="title"><h2>{msg('title')}</h2><PeriodChoice /></div>
      <LoadState of={usage} />
      <MissingHistory of={value} />
      {value && !charts.length && <p class="empty muted">{msg('none')}</p>}
      {value && <div class="halves">{charts.map((chart) => <Figure key={chart.title} chart={chart} usage={value} marks={marks} />)}</div>}
      {charts.length > 0 && (
        <ul class="plot-legend muted small">
          <li class="is-deployment"><i />{msg('deployment')}</li><li class="is-failure"><i />{msg('failure')}</li><li>{msg('note')}</li>
        </ul>
      )}
    </section>
  );
}
