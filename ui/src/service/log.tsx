// The merged logs of services and containers: a preview for the sidebar, and a searchable view for pages and the dock.
import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useEffect } from 'preact/hooks';
import { ApiError } from '../api/client';
import { Choice } from '../components/fields';
import type { Scope } from '../history/history_api';
import { LogHistory } from '../history/log_history';
import type { Cluster } from '../state/cluster';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { type LogLine, LogReader, mergeLines } from './log_lines';
import { LogList, logLabel, useStickToBottom } from './log_list';

const msg = defineMessages({
  search: ['Search the logs', 'Buscar en los logs'],
  mode: ['Lines to show', 'Líneas que se muestran'],
  live: ['Live', 'En vivo'],
  history: ['History', 'Historial'],
  found: ['{a} of {b} lines', '{a} de {b} líneas'],
  earlier: ['Load earlier lines', 'Cargar líneas anteriores'],
  empty: ['No log output yet.', 'Todavía no hay logs.'],
  nothing: ['No lines match.', 'Ninguna línea coincide.'],
  searchHistory: ['Search the history', 'Buscar en el historial'],
  tooMany: ['Only the first {n} containers are followed.', 'Solo se siguen los primeros {n} contenedores.'],
  unreadable: ['Cannot read the logs: {why}', 'No se pueden leer los logs: {why}'],
  lastLines: ['Last lines of the failed task', 'Últimas líneas de la tarea que falló'],
});

const maxKept = 20_000;
const maxShown = 500;
/** Each source needs a WebSocket, and the daemon limits those of a user. */
const maxSources = 24;
const initialTail = 300;
const batchMs = 100;

export type LogSource = { service: string } | { container: string; node: string | undefined; name: string };

/** A row that stands for containers has a source for each. */
export function logSourcesOf(cluster: Cluster, service: string): LogSource[] {
  if (cluster.service(service)?.mode !== 'container') return [{ service }];
  return cluster.tasksOf(service).map((task) => ({ container: task.id, node: task.node, name: cluster.taskName(task) }));
}

/** Returns the name that the log shows for a task. */
export function logSourceName(cluster: Cluster, id: string): string {
  const task = cluster.task(id);
  if (!task) return id.slice(0, 8);
  return task.slot ? cluster.taskName(task) : cluster.nodeName(task.node);
}

function useLog(sources: readonly LogSource[], tail: number) {
  const { cluster } = useViewState();
  const lines = useSignal<readonly LogLine[]>([]);
  const loadError = useSignal('');
  useEffect(() => {
    const controller = new AbortController();
    let pending: LogLine[] = [];
    let timer: ReturnType<typeof setTimeout> | undefined;
    lines.value = [];
    loadError.value = '';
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
    for (const source of sources.slice(0, maxSources)) {
      if ('service' in source) follow(`/services/${source.service}/logs?${query}&details=1`, new LogReader());
      else follow(cluster.pathOn(source.node, `/containers/${source.container}/logs?${query}`), new LogReader(source.container));
    }
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [JSON.stringify(sources), tail]);
  const names = new Map(sources.flatMap((source) => ('container' in source ? [[source.container, source.name]] : [])));
  return { lines: lines.value, error: loadError.value, nameOf: ({ task }: LogLine) => names.get(task) ?? logSourceName(cluster, task) };
}

const maxPreviewLines = 50;

/** The preview has a fixed height, so that the content below it does not move. */
export function LogPreview({ service }: { service: string }) {
  const { cluster } = useViewState();
  const { lines, error, nameOf } = useLog(logSourcesOf(cluster, service), 10);
  const scroll = useStickToBottom(lines);
  const placeholder = error ? msg('unreadable', { why: error }) : lines.length ? '' : msg('empty');
  return (
    <ol class="log" {...scroll} tabIndex={0} aria-label={logLabel(cluster.service(service)?.name ?? '')}>
      {placeholder && <li class="muted instead">{placeholder}</li>}
      {lines.slice(-maxPreviewLines).map((line) => <li key={line.key}><span class="cut">{nameOf(line)}</span><span>{line.text}</span></li>)}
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

function LiveLog({ sources, term, owner, searchHistory }: { sources: readonly LogSource[]; term: string; owner: string; searchHistory: (() => void) | undefined }) {
  const tail = useSignal(initialTail);
  const { lines, error, nameOf } = useLog(sources, tail.value);
  const lower = term.toLowerCase();
  const found = lower ? lines.filter((line) => `${nameOf(line)} ${line.text}`.toLowerCase().includes(lower)) : lines;
  return (
    <>
      {error && <p class="bad">{msg('unreadable', { why: error })}</p>}
      {sources.length > maxSources && <p class="muted">{msg('tooMany', { n: maxSources })}</p>}
      {!found.length && <p class="muted">{msg(lines.length ? 'nothing' : 'empty')}</p>}
      <LogList lines={found.slice(-maxShown).map((line) => ({ ...line, source: nameOf(line) }))} term={term} owner={owner} />
      <div class="below">
        <span class="muted small" role="status">{msg('found', { a: found.length, b: lines.length })}</span>
        {lines.length >= tail.value && <button type="button" class="quiet" onClick={() => { tail.value *= 10; }}>{msg('earlier')}</button>}
        {term && searchHistory && <button type="button" class="quiet" onClick={searchHistory}>{msg('searchHistory')}</button>}
      </div>
    </>
  );
}

interface LogProps {
  name: string;
  sources: readonly LogSource[];
  /** Whose retained logs can be searched. */
  scope?: Scope;
  initialSearch?: string | undefined;
  /** Further controls next to the search field. */
  children?: ComponentChildren;
}

export function Log({ name, sources, scope, initialSearch = '', children }: LogProps) {
  const search = useSignal(initialSearch);
  const mode = useSignal<'live' | 'history'>('live');
  return (
    <div class="whole-log">
      <div class="search">
        <input
          class="field" type="search" placeholder={msg('search')} aria-label={msg('search')} spellcheck={false} autocomplete="off"
          value={search.value} onInput={(event) => { search.value = event.currentTarget.value; }}
        />
        {children}
        {scope && <Choice label={msg('mode')} value={mode.value} options={[['live', msg('live')], ['history', msg('history')]] as const} change={(next) => { mode.value = next; }} />}
      </div>
      {scope && mode.value === 'history'
        ? <LogHistory key={JSON.stringify(scope)} scope={scope} term={search.value} owner={name} />
        : <LiveLog sources={sources} term={search.value} owner={name} searchHistory={scope && (() => { mode.value = 'history'; })} />}
    </div>
  );
}
