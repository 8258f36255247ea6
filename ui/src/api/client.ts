// Calls of one engine's API. Streams come by WebSocket: browsers open only six other connections to one address, and
// each stream would hold one of them for as long as it runs.
import { leave, token } from './session';

/** What the engine, or the way to it, said instead of an answer. The message is the engine's own. */
export class Refusal extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

/** Cuts what comes into lines of one JSON object each. */
function lineReader<T>(onLine: (line: T) => void): (piece: Uint8Array) => void {
  const decoder = new TextDecoder();
  let rest = '';
  return (piece) => {
    const parts = (rest + decoder.decode(piece, { stream: true })).split('\n');
    rest = parts.pop() ?? '';
    for (const part of parts) if (part.trim()) onLine(JSON.parse(part) as T);
  };
}

/** Added to a status that closes a socket before its first byte. */
const firstStatusCode = 4000;

async function messageOf(answer: Response): Promise<string> {
  const text = await answer.text();
  try {
    const { message } = JSON.parse(text) as { message?: string };
    if (message) return message;
  } catch {
    // not JSON: the text itself
  }
  return text.trim() || `${answer.status} ${answer.statusText}`;
}

export class Engine {
  /** `base`: '/engine', or '/lab/nodes/NAME/engine' for a node of the playground. */
  constructor(readonly base: string) {}

  get<T>(path: string): Promise<T> {
    return this.call<T>('GET', path);
  }

  /** `loginFor`: an image whose registry the engine gets the user's login for, from `panal ui`. */
  post<T>(path: string, body?: unknown, loginFor = ''): Promise<T> {
    return this.call<T>('POST', path, body, loginFor);
  }

  del<T>(path: string): Promise<T> {
    return this.call<T>('DELETE', path);
  }

  /** A file as it is. */
  async send<T>(path: string, file: Blob): Promise<T> {
    return (await this.ask('POST', path, file)).json() as Promise<T>;
  }

  /** A change that tells its steps, a line each; `end` stops it. */
  async follow<T>(path: string, body: unknown, onLine: (line: T) => void, end?: AbortSignal): Promise<void> {
    const reader = (await this.ask('POST', path, body, '', end)).body?.getReader();
    const take = lineReader(onLine);
    for (let piece = await reader?.read(); piece?.value; piece = await reader?.read()) take(piece.value);
  }

  private async ask(method: string, path: string, body?: unknown, loginFor = '', end?: AbortSignal): Promise<Response> {
    const headers: Record<string, string> = { 'X-Panal-Session': token.value };
    const isFile = body instanceof Blob;
    if (body !== undefined) headers['Content-Type'] = isFile ? 'application/octet-stream' : 'application/json';
    if (loginFor) headers['X-Panal-Login'] = encodeURIComponent(loginFor);
    const answer = await fetch(this.base + path, { method, headers, body: isFile ? body : body === undefined ? null : JSON.stringify(body), signal: end ?? null });
    if (answer.status === 401) leave();
    if (!answer.ok) throw new Refusal(answer.status, await messageOf(answer));
    return answer;
  }

  private async call<T>(method: string, path: string, body?: unknown, loginFor = ''): Promise<T> {
    const text = await (await this.ask(method, path, body, loginFor)).text();
    return (text ? JSON.parse(text) : undefined) as T;
  }

  socket(path: string): WebSocket {
    const url = new URL(this.base + path, location.href);
    url.protocol = url.protocol.replace('http', 'ws');
    const socket = new WebSocket(url, ['panal', token.value]);
    socket.binaryType = 'arraybuffer';
    return socket;
  }

  /** The pieces of an answer that goes on. Settles when it ends; `signal` ends it from this side. */
  stream(path: string, onPiece: (piece: Uint8Array) => void, signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const socket = this.socket(path);
      const stop = () => socket.close();
      signal.addEventListener('abort', stop);
      socket.onmessage = ({ data }: MessageEvent<ArrayBuffer | string>) => {
        if (typeof data !== 'string' && !signal.aborted) onPiece(new Uint8Array(data));
      };
      socket.onclose = ({ code, reason }) => {
        signal.removeEventListener('abort', stop);
        if (signal.aborted || code === 1000) return resolve();
        if (code === firstStatusCode + 401) leave();
        reject(new Refusal(code >= firstStatusCode ? code - firstStatusCode : 0, reason));
      };
    });
  }

  /** The same for answers of one JSON object a line. */
  lines<T>(path: string, onLine: (line: T) => void, signal: AbortSignal): Promise<void> {
    return this.stream(path, lineReader(onLine), signal);
  }
}
