// A list of log lines that stays scrolled to its end.
import { useLayoutEffect, useRef } from 'preact/hooks';
import { defineMessages, language } from '../text/messages';

const msg = defineMessages({
  log: ['Logs of {owner}', 'Logs de {owner}'],
});

export const logLabel = (owner: string): string => msg('log', { owner });

export interface ShownLine {
  key: number;
  time: string;
  /** The name of the task or container. */
  source: string;
  text: string;
}

/** Keeps a growing list scrolled to the bottom, unless the user has scrolled up. */
export function useStickToBottom(lines: readonly unknown[]) {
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

function Highlighted({ text, term }: { text: string; term: string }) {
  const index = term ? text.toLowerCase().indexOf(term.toLowerCase()) : -1;
  if (index < 0) return <span>{text}</span>;
  const end = index + term.length;
  return <span>{text.slice(0, index)}<mark>{text.slice(index, end)}</mark>{text.slice(end)}</span>;
}

/** On a phone, a project's name would fill the column. */
const withoutOwner = (source: string, owner: string): string => (source.startsWith(`${owner}-`) || source.startsWith(`${owner}_`) ? source.slice(owner.length + 1) : source);

export function LogList({ lines, term, owner, showsDates = false }: { lines: readonly ShownLine[]; term: string; owner: string; showsDates?: boolean }) {
  const scroll = useStickToBottom(lines);
  const format = new Intl.DateTimeFormat(language.value, { ...(showsDates && { month: 'short', day: 'numeric' }), hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23' });
  return (
    <ol class={`log ${showsDates ? 'has-dates' : ''}`} {...scroll} tabIndex={0} aria-label={logLabel(owner)}>
      {lines.map(({ key, time, source, text }) => (
        <li key={key}>
          <time>{Date.parse(time) ? format.format(Date.parse(time)) : ''}</time>
          <span class="cut" title={source}>{withoutOwner(source, owner)}</span>
          <Highlighted text={text} term={term} />
        </li>
      ))}
    </ol>
  );
}
