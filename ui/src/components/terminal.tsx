// An embedded terminal for a task or a lab node.
import { useEffect, useRef, useState } from 'preact/hooks';
import { dark, resolveColor } from '../theme/theme';
import type { Session } from '../terminal/terminal';
import { defineMessages } from '../text/messages';

const msg = defineMessages({
  ended: ['The terminal session has ended.', 'La sesión de terminal terminó.'],
  failed: ['The terminal session has ended: {why}', 'La sesión de terminal terminó: {why}'],
  again: ['Reconnect', 'Reconectar'],
});

function theme() {
  const style = getComputedStyle(document.documentElement);
  return {
    font: style.getPropertyValue('--mono'),
    colors: {
      background: resolveColor('--surface'), foreground: resolveColor('--ink'), cursor: resolveColor('--mark'), cursorAccent: resolveColor('--surface'),
      selectionBackground: resolveColor('--selection'), black: '#34342f', red: '#c8443a', green: '#4e9a3a', yellow: '#b38600', blue: '#3f7fc4',
      magenta: '#a5609f', cyan: '#1f99a5', white: '#c9c7be', brightBlack: '#77756c', brightRed: '#e5675c', brightGreen: '#6fb85a',
      brightYellow: '#d9a81f', brightBlue: '#6aa5e3', brightMagenta: '#c784c1', brightCyan: '#4abcc8', brightWhite: '#f5f4f1',
    },
  };
}

interface Props {
  label: string;
  connect: (rows: number, cols: number) => Promise<WebSocket>;
  /** Called with the open session, so that the caller can type into it. */
  onOpen?: (session: Session) => void;
  autoFocus?: boolean;
}

/** The component connects once, so give it a `key` that identifies its target. */
export function TerminalView({ label, connect, onOpen, autoFocus = false }: Props) {
  const container = useRef<HTMLDivElement>(null);
  const session = useRef<Session | undefined>(undefined);
  const [closeReason, setCloseReason] = useState<string | null>(null);
  const [attempt, setAttempt] = useState(0);

  useEffect(() => {
    let isUnmounted = false;
    void import('../terminal/terminal').then(({ open }) => {
      if (isUnmounted || !container.current) return;
      const { colors, font } = theme();
      session.current = open(container.current, { theme: colors, font, label, connect, onEnd: setCloseReason });
      onOpen?.(session.current);
      if (autoFocus || attempt) session.current.focus();
    });
    return () => {
      isUnmounted = true;
      session.current?.close();
      session.current = undefined;
    };
  }, [attempt]);

  const isDark = dark.value;
  useEffect(() => session.current?.paint(theme().colors), [isDark]);

  const reconnect = () => {
    setCloseReason(null);
    setAttempt(attempt + 1);
  };
  return (
    <div class="terminal-part" role="region" aria-label={label}>
      <div class="screen" ref={container} />
      {closeReason !== null && (
        <p class="ended" role="status">
          <span>{closeReason ? msg('failed', { why: closeReason }) : msg('ended')}</span>
          <button type="button" class="button" onClick={reconnect}>{msg('again')}</button>
        </p>
      )}
    </div>
  );
}
