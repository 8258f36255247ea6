// A terminal as a part of the page: into a task, or into a node of the playground.
import { useEffect, useRef, useState } from 'preact/hooks';
import { dark } from '../theme/theme';
import type { Session } from '../terminal/terminal';
import { speak } from '../text/messages';

const say = speak({
  ended: ['The terminal session has ended.', 'La sesión de terminal terminó.'],
  failed: ['The terminal session has ended: {why}', 'La sesión de terminal terminó: {why}'],
  again: ['Reconnect', 'Reconectar'],
});

function theme() {
  const style = getComputedStyle(document.documentElement);
  const colour = (name: string) => {
    const probe = document.createElement('i');
    probe.style.color = `var(${name})`;
    document.body.append(probe);
    const found = getComputedStyle(probe).color;
    probe.remove();
    return found;
  };
  return {
    font: style.getPropertyValue('--mono'),
    colours: {
      background: colour('--surface'), foreground: colour('--ink'), cursor: colour('--mark'), cursorAccent: colour('--surface'),
      selectionBackground: colour('--selection'), black: '#34342f', red: '#c8443a', green: '#4e9a3a', yellow: '#b38600', blue: '#3f7fc4',
      magenta: '#a5609f', cyan: '#1f99a5', white: '#c9c7be', brightBlack: '#77756c', brightRed: '#e5675c', brightGreen: '#6fb85a',
      brightYellow: '#d9a81f', brightBlue: '#6aa5e3', brightMagenta: '#c784c1', brightCyan: '#4abcc8', brightWhite: '#f5f4f1',
    },
  };
}

interface Props {
  label: string;
  connect: (rows: number, cols: number) => Promise<WebSocket>;
  /** Called with the open terminal, so that others can type into it. */
  onOpen?: (session: Session) => void;
  autoFocus?: boolean;
}

/** Give it a `key` that names what it is connected with. */
export function TerminalView({ label, connect, onOpen, autoFocus = false }: Props) {
  const place = useRef<HTMLDivElement>(null);
  const session = useRef<Session | undefined>(undefined);
  const [end, setEnd] = useState<string | null>(null);
  const [attempt, setAttempt] = useState(0);

  useEffect(() => {
    let gone = false;
    void import('../terminal/terminal').then(({ open }) => {
      if (gone || !place.current) return;
      const { colours, font } = theme();
      session.current = open(place.current, { theme: colours, font, label, connect, onEnd: setEnd });
      onOpen?.(session.current);
      if (autoFocus || attempt) session.current.focus();
    });
    return () => {
      gone = true;
      session.current?.close();
      session.current = undefined;
    };
  }, [attempt]);

  const isDark = dark.value;
  useEffect(() => session.current?.paint(theme().colours), [isDark]);

  const again = () => {
    setEnd(null);
    setAttempt(attempt + 1);
  };
  return (
    <div class="terminal-part" role="region" aria-label={label}>
      <div class="screen" ref={place} />
      {end !== null && (
        <p class="ended" role="status">
          <span>{end ? say('failed', { why: end }) : say('ended')}</span>
          <button type="button" class="button" onClick={again}>{say('again')}</button>
        </p>
      )}
    </div>
  );
}
