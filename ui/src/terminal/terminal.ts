// The terminal itself, a file of its own: it is fetched when the first one is opened.
// Binary frames are bytes of the terminal; text frames from here tell its size.
import { FitAddon } from '@xterm/addon-fit';
import { type ITheme, Terminal } from '@xterm/xterm';
import './sheet';

export interface Session {
  focus(): void;
  type(text: string): void;
  paint(theme: ITheme): void;
  close(): void;
}

export interface Wishes {
  theme: ITheme;
  font: string;
  label: string;
  /** Opens the connection once the size is known. */
  connect: (rows: number, cols: number) => Promise<WebSocket>;
  /** The other side has ended, or could not be reached: then with the reason. */
  onEnd: (reason: string) => void;
}

export function open(place: HTMLElement, { theme, font, label, connect, onEnd }: Wishes): Session {
  const terminal = new Terminal({
    theme, fontFamily: font, fontSize: 13, lineHeight: 1.25, scrollback: 5000, minimumContrastRatio: 4.5, cursorBlink: false,
    screenReaderMode: true,
  });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  terminal.open(place);
  terminal.textarea?.setAttribute('aria-label', label);
  fit.fit();

  let socket: WebSocket | undefined;
  let closed = false;
  const encoder = new TextEncoder();
  const waiting: string[] = [];
  const send = (text: string) => {
    if (socket?.readyState === WebSocket.OPEN) socket.send(encoder.encode(text));
    else waiting.push(text);
  };
  const tellSize = () => {
    if (socket?.readyState === WebSocket.OPEN) socket.send(JSON.stringify({ rows: terminal.rows, cols: terminal.cols }));
  };
  terminal.onData(send);
  terminal.onResize(tellSize);
  const watch = new ResizeObserver(() => fit.fit());
  watch.observe(place);

  const begin = async () => {
    socket = await connect(terminal.rows, terminal.cols);
    if (closed) return socket.close();
    socket.binaryType = 'arraybuffer';
    socket.onmessage = ({ data }: MessageEvent<ArrayBuffer | string>) => {
      if (typeof data !== 'string') terminal.write(new Uint8Array(data));
    };
    socket.onclose = ({ reason }) => {
      if (!closed) onEnd(reason);
    };
    const ready = () => {
      tellSize();
      waiting.splice(0).forEach(send);
    };
    if (socket.readyState === WebSocket.OPEN) ready();
    else socket.onopen = ready;
    return undefined;
  };
  begin().catch((error: unknown) => {
    if (!closed) onEnd(error instanceof Error ? error.message : String(error));
  });

  return {
    focus: () => terminal.focus(),
    type: (text) => {
      terminal.focus();
      send(text);
    },
    paint: (next) => {
      terminal.options.theme = next;
    },
    close: () => {
      closed = true;
      watch.disconnect();
      socket?.close();
      terminal.dispose();
    },
  };
}
