// Processor, memory and requests, or else new connections, of a service, told by the engine for as long as somebody looks.
import { useSignal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { bytesInWords } from '../cluster/format';
import { useDesk } from '../state/view_state';
import { number, speak } from '../text/messages';

const say = speak({
  cpu: ['CPU', 'CPU'],
  memory: ['Memory', 'Memoria'],
  answered: ['Requests per second', 'Solicitudes por segundo'],
  connections: ['New connections per second', 'Conexiones nuevas por segundo'],
  why: ['Requests are counted only for services that autoscale on them, for example with the label panal.autoscale=1..10 requests=50', 'Las solicitudes solo se cuentan en servicios que escalan según ellas, por ejemplo con la etiqueta panal.autoscale=1..10 requests=50'],
});

export interface TaskFigures {
  /** Processors in use: 1 is one core. */
  cpu?: number;
  memory?: number;
  /** Connections that it has accepted, a second. */
  requests?: number;
  /** Requests that it has answered, a second; only where autoscaling counts them. */
  answered?: number;
  counted?: boolean;
}

interface Line {
  tasks?: Record<string, TaskFigures>;
}

export const cpuInWords = (cpu = 0): string => `${number(cpu * 100, cpu < 0.1 ? 1 : 0)} %`;

export function memoryInWords(memory = 0): string {
  const [value, unit] = bytesInWords(memory);
  return `${number(value, value < 10 ? 1 : 0)} ${unit}`;
}

/** Of the tasks of a service or node. Empty until the first line has come. */
export function useFigures(of: 'service' | 'node', id: string): Readonly<Record<string, TaskFigures>> {
  const { cluster } = useDesk();
  const figures = useSignal<Record<string, TaskFigures>>({});
  useEffect(() => {
    const end = new AbortController();
    figures.value = {};
    const take = (line: Line) => {
      if (line.tasks) figures.value = line.tasks;
    };
    void cluster.engine.lines<Line>(`/panal/figures?${of}=${encodeURIComponent(id)}`, take, end.signal).catch(() => undefined);
    return () => end.abort();
  }, [of, id]);
  return figures.value;
}

/** `isPublished`: connections come through the mesh; none at all is a number, too. */
export function Figures({ of, isPublished }: { of: Readonly<Record<string, TaskFigures>>; isPublished: boolean }) {
  const all = Object.values(of);
  const sum = (pick: (one: TaskFigures) => number | undefined) => all.reduce((total, one) => total + (pick(one) ?? 0), 0);
  const isCounted = all.some((one) => one.counted);
  const rows = [
    [say('cpu'), cpuInWords(sum((one) => one.cpu))],
    [say('memory'), memoryInWords(sum((one) => one.memory))],
    ...(isCounted ? [[say('answered'), number(sum((one) => one.answered))]] : []),
    ...(isPublished && !isCounted ? [[say('connections'), number(sum((one) => one.requests)), say('why')]] : []),
  ];
  return (
    <dl class="figures">
      {rows.map(([name, value, why]) => <div key={name} title={why}><dt>{name}</dt><dd>{all.length ? value : '\u2026'}</dd></div>)}
    </dl>
  );
}
