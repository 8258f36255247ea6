// Searches the logs that the nodes have kept, including those of containers that are gone.
import { useEffect, useState } from 'preact/hooks';
import { LoadState } from '../components/page';
import { LogList } from '../service/log_list';
import { useLoad } from '../state/use_resource';
import { useViewState } from '../state/view_state';
import { defineMessages } from '../text/messages';
import { stripControls } from '../service/log_lines';
import { type Logs, type Scope, historyPath } from './history_api';
import { MissingHistory } from './period';

const msg = defineMessages({
  earlier: ['Earlier lines', 'Líneas anteriores'],
  later: ['Later lines', 'Líneas posteriores'],
  nothing: ['No lines match.', 'Ninguna línea coincide.'],
});

const pageLines = 500;
const debounceMs = 300;

const patternOf = (term: string): string => term && `(?i)${term.replace(/[\\^$.|?*+()[\]{}]/g, '\\$&')}`;

export function LogHistory({ scope, term, owner }: { scope: Scope; term: string; owner: string }) {
  const { engine } = useViewState().cluster;
  // `ends` has the time at which each page after the first one ends.
  const [{ searched, ends }, setQuery] = useState({ searched: term, ends: [] as string[] });
  useEffect(() => {
    const timer = setTimeout(() => setQuery({ searched: term, ends: [] }), debounceMs);
    return () => clearTimeout(timer);
  }, [term]);
  const path = historyPath('logs', { ...scope, grep: patternOf(searched), limit: String(pageLines), until: ends.at(-1) });
  const logs = useLoad(path, (stopped) => engine.get<Logs>(path, stopped), { ignoresEvents: true });
  const { Lines = [], Truncated } = logs.value ?? {};
  const lines = Lines.map(({ Time, Container, Text }, key) => ({ key, time: Time, source: Container, text: stripControls(Text) })).reverse();
  const oldest = lines[0]?.time ?? '';
  return (
    <>
      <LoadState of={logs} />
      <MissingHistory of={logs.value} />
      {logs.value && !lines.length && <p class="muted">{msg('nothing')}</p>}
      <LogList key={path} lines={lines} term={searched} owner={owner} showsDates />
      <div>
        {Truncated && <button type="button" class="quiet" onClick={() => setQuery({ searched, ends: [...ends, oldest] })}>{msg('earlier')}</button>}
        {ends.length > 0 && <button type="button" class="quiet" onClick={() => setQuery({ searched, ends: ends.slice(0, -1) })}>{msg('later')}</button>}
      </div>
    </>
  );
}
