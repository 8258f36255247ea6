// The log of all tasks of a service: its last lines in the rail, the whole with a search under the nodes.
import { useComputed, useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { Refusal } from '../api/client';
import type { Cluster } from '../state/cluster';
import { useDesk } from '../state/view_state';
import { speak } from '../text/messages';
import { type LogLine, LogReader, merged } from './log_lines';

const say = speak({
  search: ['Search the logs', 'Buscar en los logs'],
  found: ['{a} of {b} lines', '{a} de {b} líneas'],
  earlier: ['Load earlier lines', 'Cargar líneas anteriores'],
  empty: ['No log output yet.', 'Todavía no hay logs.'],
  nothing: ['No lines match.', 'Ninguna línea coincide.'],
  unreadable: ['Cannot read the logs: {why}', 'No se pueden leer los logs: {why}'],
  log: ['Logs of {service}', 'Logs de {service}'],
});

const mostKept = 20_000;
const mostShown = 500;
const firstTail = 300;
const gatherMs = 100;

function useLog(service: string, tail: number) {
  const { cluster } = useDesk();
  const lines = useSignal<readonly LogLine[]>([]);
  const trouble = useSignal('');
  useEffect(() => {
    const end = new AbortController();
    let waiting: LogLine[] = [];
    let timer: ReturnType<typeof setTimeout> | undefined;
    lines.value = [];
    const show = () => {
      timer = undefined;
      lines.value = merged(lines.value, waiting, mostKept);
      waiting = [];
    };
    const follow = (path: string, reader: LogReader) => {
      const take = (piece: Uint8Array) => {
        waiting.push(...reader.take(piece));
        timer ??= setTimeout(show, gatherMs);
      };
      cluster.engine.stream(path, take, end.signal).catch((error: unknown) => {
        trouble.value = error instanceof Refusal && error.message ? error.message : '';
      });
    };
    const query = `follow=1&stdout=1&stderr=1&timestamps=1&tail=${tail}`;
    if (cluster.service(service)?.mode !== 'container') follow(`/services/${service}/logs?${query}&details=1`, new LogReader());
    else for (const { id } of cluster.tasksOf(service)) follow(`/containers/${id}/logs?${query}`, new LogReader(id));
    return () => {
      end.abort();
      clearTimeout(timer);
    };
  }, [service, tail]);
  return { lines, trouble };
}

/** Stays at the end of a list that grows, unless somebody has scrolled up. */
function useEnd(lines: readonly LogLine[]) {
  const place = useRef<HTMLOListElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    const list = place.current;
    if (list && isAtEnd.current) list.scrollTop = list.scrollHeight;
  }, [lines]);
  const onScroll = () => {
    const list = place.current;
    if (list) isAtEnd.current = list.scrollHeight - list.scrollTop - list.clientHeight < 24;
  };
  return { ref: place, onScroll };
}

/** How a log names a task. */
export function speakerOf(cluster: Cluster, id: string): string {
  const task = cluster.task(id);
  if (!task) return id.slice(0, 8);
  return task.slot ? `${cluster.service(task.service)?.name ?? ''}.${task.slot}` : cluster.nodeName(task.node);
}

const mostInPreview = 50;

/** It has its height from the first moment, so that what stands below keeps its place. */
export function LogPreview({ service }: { service: string }) {
  const { cluster } = useDesk();
  const { lines, trouble } = useLog(service, 10);
  const end = useEnd(lines.value);
  const instead = trouble.value ? say('unreadable', { why: trouble.value }) : lines.value.length ? '' : say('empty');
  return (
    <ol class="log" {...end} tabIndex={0} aria-label={say('log', { service: cluster.service(service)?.name })}>
      {instead && <li class="muted instead">{instead}</li>}
      {lines.value.slice(-mostInPreview).map((line) => <li key={line.key}><span class="cut">{speakerOf(cluster, line.task)}</span><span>{line.text}</span></li>)}
    </ol>
  );
}

function Marked({ text, wanted }: { text: string; wanted: string }) {
  const at = wanted ? text.toLowerCase().indexOf(wanted) : -1;
  if (at < 0) return <span>{text}</span>;
  const end = at + wanted.length;
  return <span>{text.slice(0, at)}<mark>{text.slice(at, end)}</mark>{text.slice(end)}</span>;
}

/** "14:03:21" by this machine's clock. */
const clockTime = (time: string): string => (time ? new Date(time).toLocaleTimeString('en-GB') : '');

/** `begin`: what is searched for at first. */
export function Log({ service, begin = '' }: { service: string; begin?: string | undefined }) {
  const { cluster } = useDesk();
  const tail = useSignal(firstTail);
  const search = useSignal(begin);
  const { lines, trouble } = useLog(service, tail.value);
  const found = useComputed(() => {
    const wanted = search.value.toLowerCase();
    if (!wanted) return lines.value;
    return lines.value.filter((line) => `${speakerOf(cluster, line.task)} ${line.text}`.toLowerCase().includes(wanted));
  }).value;
  const all = lines.value.length;
  const name = cluster.service(service)?.name ?? '';

  const end = useEnd(found);
  return (
    <div class="whole-log">
      <div class="search">
        <input
          class="field" type="search" placeholder={say('search')} aria-label={say('search')} spellcheck={false} autocomplete="off"
          value={search.value} onInput={(event) => { search.value = event.currentTarget.value; }}
        />
        <span class="muted small" role="status">{say('found', { a: found.length, b: all })}</span>
        {all >= tail.value && <button type="button" class="quiet" onClick={() => { tail.value *= 10; }}>{say('earlier')}</button>}
      </div>
      {trouble.value && <p class="bad">{say('unreadable', { why: trouble.value })}</p>}
      {!found.length && <p class="muted">{say(all ? 'nothing' : 'empty')}</p>}
      <ol class="log" {...end} tabIndex={0} aria-label={say('log', { service: name })}>
        {found.slice(-mostShown).map((line) => (
          <li key={line.key}>
            <time>{clockTime(line.time)}</time>
            <span class="cut">{speakerOf(cluster, line.task)}</span>
            <Marked text={line.text} wanted={search.value.toLowerCase()} />
          </li>
        ))}
      </ol>
    </div>
  );
}
