// Live CPU, memory and traffic statistics, which are streamed only while they are displayed.
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { useViewState } from '../state/view_state';
import { formatNumber, defineMessages } from '../text/messages';
import { formatCpu, formatMemory } from '../text/sizes';

const msg = defineMessages({
  cpu: ['CPU', 'CPU'],
  memory: ['Memory', 'Memoria'],
  answered: ['Requests per second', 'Solicitudes por segundo'],
  connections: ['New connections per second', 'Conexiones nuevas por segundo'],
  why: ['Requests are counted only for services that autoscale on them, for example with the label panal.autoscale=1..10 requests=50', 'Las solicitudes solo se cuentan en servicios que escalan según ellas, por ejemplo con la etiqueta panal.autoscale=1..10 requests=50'],
});

export interface TaskStats {
  /** CPU usage, where 1 is one core. */
  cpu?: number;
  memory?: number;
  /** Accepted connections per second. */
  requests?: number;
  /** Requests per second, if autoscaling counts them. */
  answered?: number;
  counted?: boolean;
}

interface Line {
  tasks?: Record<string, TaskStats>;
}

/** Returns the statistics of a service's or node's tasks, keyed by task ID. It is empty until the first sample. */
export function useStats(scope: 'service' | 'node', id: string): Readonly<Record<string, TaskStats>> {
  const { cluster } = useViewState();
  const stats = useSignal<Record<string, TaskStats>>({});
  useEffect(() => {
    const controller = new AbortController();
    stats.value = {};
    const onLine = (line: Line) => {
      if (line.tasks) stats.value = line.tasks;
    };
    void cluster.engine.lines<Line>(`/panal/figures?${scope}=${encodeURIComponent(id)}`, onLine, controller.signal).catch(() => undefined);
    return () => controller.abort();
  }, [scope, id]);
  return stats.value;
}

/** `isPublished` shows the connection rate, even if it is zero. */
export function Stats({ stats, isPublished }: { stats: Readonly<Record<string, TaskStats>>; isPublished: boolean }) {
  const all = Object.values(stats);
  const sum = (select: (item: TaskStats) => number | undefined) => all.reduce((total, item) => total + (select(item) ?? 0), 0);
  const isCounted = all.some((item) => item.counted);
  const rows = [
    [msg('cpu'), formatCpu(sum((item) => item.cpu))],
    [msg('memory'), formatMemory(sum((item) => item.memory))],
    ...(isCounted ? [[msg('answered'), formatNumber(sum((item) => item.answered))]] : []),
    ...(isPublished && !isCounted ? [[msg('connections'), formatNumber(sum((item) => item.requests)), msg('why')]] : []),
  ];
  return (
    <dl class="stats">
      {rows.map(([name, value, hint]) => <div key={name} title={hint}><dt>{name}</dt><dd>{all.length ? value : '\u2026'}</dd></div>)}
    </dl>
  );
}
