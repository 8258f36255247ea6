// The xterm session, a separate bundle that is loaded on first use. Binary frames carry terminal data, and text frames
// from the browser report the size.
import { FitAddon } from '@xterm/addon-fit';
import { type ITheme, Terminal } from '@xterm/xterm';
import './sheet';

export interface Session {
  focus(): void;
  type(text: string): void;
  paint(theme: ITheme): void;
  close(): void;
}

export interface TerminalOptions {
  theme: ITheme;
  font: string;
  label: string;
  /** Opens the connection once the terminal's size is known. */
  connect: (rows: number, cols: number) => Promise<WebSocket>;
  /** Called when the connection closes or fails, with the reason if there is one. */
  onEnd: (reason: string) => void;
}

export function open(container: HTMLElement, { theme, font, label, connect, onEnd }: TerminalOptions): Session {
  const terminal = new Terminal({
    theme, fontFamily: font, fontSize: 13, lineHeight: 1.25, scrollback: 5000, minimumContrastRatio: 4.5, cursorBlink: false,
    screenReaderMode: true,
  });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  terminal.open(container);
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
  const sendSize = () => {
    if (socket?.readyState === WebSocket.OPEN) socket.send(JSON.stringify({ rows: terminal.rows, cols: terminal.cols }));
  };
  terminal.onData(send);
  // In the mode for screen readers, xterm.js ignores text without a key, which on-screen keyboards send.
  let isKeyDown = false;
  terminal.textarea?.addEventListener('keydown', () => { isKeyDown = true; }, true);
  terminal.textarea?.addEventListener('keyup', () => { isKeyDown = false; }, true);
  terminal.textarea?.addEventListener('input', (event) => {
    if (event instanceof InputEvent && event.inputType === 'insertText' && event.data && !isKeyDown) send(event.data);
  });
  terminal.onResize(sendSize);
  const observer = new ResizeObserver(() => fit.fit());
  observer.observe(container);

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
      sendSize();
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
      observer.disconnect();
      socket?.close();
      terminal.dispose();
    },
  };
}
