// The merged logs of a service's tasks: a preview for the sidebar, and a searchable view for the dock.
import { useComputed, useSignal } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { ApiError } from '../api/client';
import type { Cluster } from '../state/cluster';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { type LogLine, LogReader, mergeLines } from './log_lines';

const msg = defineMessages({
  search: ['Search the logs', 'Buscar en los logs'],
  found: ['{a} of {b} lines', '{a} de {b} líneas'],
  earlier: ['Load earlier lines', 'Cargar líneas anteriores'],
  empty: ['No log output yet.', 'Todavía no hay logs.'],
  nothing: ['No lines match.', 'Ninguna línea coincide.'],
  unreadable: ['Cannot read the logs: {why}', 'No se pueden leer los logs: {why}'],
  lastLines: ['Last lines of the failed task', 'Últimas líneas de la tarea que falló'],
  log: ['Logs of {service}', 'Logs de {service}'],
});

const maxKept = 20_000;
const maxShown = 500;
const initialTail = 300;
const batchMs = 100;

function useLog(service: string, tail: number) {
  const { cluster } = useViewState();
  const lines = useSignal<readonly LogLine[]>([]);
  const loadError = useSignal('');
  useEffect(() => {
    const controller = new AbortController();
    let pending: LogLine[] = [];
    let timer: ReturnType<typeof setTimeout> | undefined;
    lines.value = [];
    const show = () => {
      timer = undefined;
      lines.value = mergeLines(lines.value, pending, maxKept);
      pending = [];
    };
    const follow = (path: string, reader: LogReader) => {
      const onChunk = (chunk: Uint8Array) => {
        pending.push(...reader.read(chunk));
        timer ??= setTimeout(show, batchMs);
      };
      cluster.engine.stream(path, onChunk, controller.signal).catch((error: unknown) => {
        loadError.value = error instanceof ApiError && error.message ? error.message : '';
      });
    };
    const query = `follow=1&stdout=1&stderr=1&timestamps=1&tail=${tail}`;
    if (cluster.service(service)?.mode !== 'container') follow(`/services/${service}/logs?${query}&details=1`, new LogReader());
    else for (const { id } of cluster.tasksOf(service)) follow(`/containers/${id}/logs?${query}`, new LogReader(id));
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [service, tail]);
  return { lines, lastError: loadError };
}

/** Keeps a growing list scrolled to the bottom, unless the user has scrolled up. */
function useStickToBottom(lines: readonly LogLine[]) {
  const container = useRef<HTMLOListElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    const list = container.current;
    if (list && isAtEnd.current) list.scrollTop = list.scrollHeight;
  }, [lines]);
  const onScroll = () => {
    const list = container.current;
    if (list) isAtEnd.current = list.scrollHeight - list.scrollTop - list.clientHeight < 24;
  };
  return { ref: container, onScroll };
}

/** Returns the name that the log shows for a task. */
export function logSourceName(cluster: Cluster, id: string): string {
  const task = cluster.task(id);
  if (!task) return id.slice(0, 8);
  return task.slot ? `${cluster.service(task.service)?.name ?? ''}.${task.slot}` : cluster.nodeName(task.node);
}

const maxPreviewLines = 50;

/** The preview has a fixed height, so that the content below it does not move. */
export function LogPreview({ service }: { service: string }) {
  const { cluster } = useViewState();
  const { lines, lastError: loadError } = useLog(service, 10);
  const scroll = useStickToBottom(lines.value);
  const placeholder = loadError.value ? msg('unreadable', { why: loadError.value }) : lines.value.length ? '' : msg('empty');
  return (
    <ol class="log" {...scroll} tabIndex={0} aria-label={msg('log', { service: cluster.service(service)?.name })}>
      {placeholder && <li class="muted instead">{placeholder}</li>}
      {lines.value.slice(-maxPreviewLines).map((line) => <li key={line.key}><span class="cut">{logSourceName(cluster, line.task)}</span><span>{line.text}</span></li>)}
    </ol>
  );
}

const maxLastLines = 10;

/** The end of one task's log. It shows nothing if the task has no output, or if its node no longer has it. */
export function LastLines({ task }: { task: string }) {
  const { cluster } = useViewState();
  const lines = useSignal<readonly LogLine[]>([]);
  useEffect(() => {
    const controller = new AbortController();
    const reader = new LogReader(task);
    const read: LogLine[] = [];
    // The previous task's lines stay until these are complete, so that a crash loop does not move the panel.
    const show = () => { if (!controller.signal.aborted) lines.value = read.slice(-maxLastLines); };
    const path = `/tasks/${task}/logs?stdout=1&stderr=1&timestamps=1&tail=${maxLastLines}`;
    void cluster.engine.stream(path, (chunk) => read.push(...reader.read(chunk)), controller.signal).then(show, show);
    return () => controller.abort();
  }, [task]);
  return lines.value.length ? <pre class="last-lines" tabIndex={0} aria-label={msg('lastLines')}>{lines.value.map((line) => line.text).join('\n')}</pre> : null;
}

function Highlighted({ text, term }: { text: string; term: string }) {
  const index = term ? text.toLowerCase().indexOf(term) : -1;
  if (index < 0) return <span>{text}</span>;
  const end = index + term.length;
  return <span>{text.slice(0, index)}<mark>{text.slice(index, end)}</mark>{text.slice(end)}</span>;
}

/** Formats a timestamp as local time, such as "14:03:21". */
const clockTime = (time: string): string => (time ? new Date(time).toLocaleTimeString('en-GB') : '');

/** `initialSearch` prefills the search field. */
export function Log({ service, initialSearch = '' }: { service: string; initialSearch?: string | undefined }) {
  const { cluster } = useViewState();
  const tail = useSignal(initialTail);
  const search = useSignal(initialSearch);
  const { lines, lastError: loadError } = useLog(service, tail.value);
  const found = useComputed(() => {
    const term = search.value.toLowerCase();
    if (!term) return lines.value;
    return lines.value.filter((line) => `${logSourceName(cluster, line.task)} ${line.text}`.toLowerCase().includes(term));
  }).value;
  const all = lines.value.length;
  const name = cluster.service(service)?.name ?? '';

  const scroll = useStickToBottom(found);
  return (
    <div class="whole-log">
      <div class="search">
        <input
          class="field" type="search" placeholder={msg('search')} aria-label={msg('search')} spellcheck={false} autocomplete="off"
          value={search.value} onInput={(event) => { search.value = event.currentTarget.value; }}
        />
        <span class="muted small" role="status">{msg('found', { a: found.length, b: all })}</span>
        {all >= tail.value && <button type="button" class="quiet" onClick={() => { tail.value *= 10; }}>{msg('earlier')}</button>}
      </div>
      {loadError.value && <p class="bad">{msg('unreadable', { why: loadError.value })}</p>}
      {!found.length && <p class="muted">{msg(all ? 'nothing' : 'empty')}</p>}
      <ol class="log" {...scroll} tabIndex={0} aria-label={msg('log', { service: name })}>
        {found.slice(-maxShown).map((line) => (
          <li key={line.key}>
            <time>{clockTime(line.time)}</time>
            <span class="cut">{logSourceName(cluster, line.task)}</span>
            <Highlighted text={line.text} term={search.value.toLowerCase()} />
          </li>
        ))}
      </ol>
    </div>
  );
}
