// The API client. Streams use WebSockets, because a browser opens at most six HTTP connections to an origin and each
// stream would occupy one.
import { forgetToken, token } from './session';

/** An error response from the daemon or from `panal ui`, with the server's message. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    message: string,
    /** The routes for signing in add these. */
    readonly details: { reason?: string; retryAfter?: number } = {},
  ) {
    super(message);
  }
}

export const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

/** Returns a function that parses chunks of newline-delimited JSON. */
function lineReader<T>(onLine: (line: T) => void): (chunk: Uint8Array) => void {
  const decoder = new TextDecoder();
  let rest = '';
  return (chunk) => {
    const parts = (rest + decoder.decode(chunk, { stream: true })).split('\n');
    rest = parts.pop() ?? '';
    for (const part of parts) if (part.trim()) onLine(JSON.parse(part) as T);
  };
}

/** A socket that fails before its first byte closes with this code plus the HTTP status. */
const firstStatusCode = 4000;

async function errorOf(response: Response): Promise<ApiError> {
  const text = await response.text();
  try {
    const { message, ...details } = JSON.parse(text) as { message?: string };
    if (message) return new ApiError(response.status, message, details);
  } catch {
    // The body is not JSON, so use it as it is.
  }
  return new ApiError(response.status, text.trim() || `${response.status} ${response.statusText}`);
}

export class ApiClient {
  /** `base` is the path prefix, such as '/engine' or '/lab/engine'. */
  constructor(readonly base: string) {}

  get<T>(path: string, signal?: AbortSignal): Promise<T> {
    return this.call<T>('GET', path, undefined, '', signal);
  }

  /** If `loginFor` names an image, `panal ui` adds the user's credentials for its registry. */
  post<T>(path: string, body?: unknown, loginFor = ''): Promise<T> {
    return this.call<T>('POST', path, body, loginFor);
  }

  del<T>(path: string): Promise<T> {
    return this.call<T>('DELETE', path);
  }

  /** Posts a file as the request body. */
  async upload<T>(path: string, file: Blob): Promise<T> {
    return (await this.request('POST', path, file)).json() as Promise<T>;
  }

  async download(path: string): Promise<Blob> {
    return (await this.request('POST', path)).blob();
  }

  /** Posts a request whose response is a stream of JSON progress lines. */
  async follow<T>(path: string, body: unknown, onLine: (line: T) => void, signal?: AbortSignal): Promise<void> {
    const reader = (await this.request('POST', path, body, '', signal)).body?.getReader();
    const read = lineReader(onLine);
    for (let chunk = await reader?.read(); chunk?.value; chunk = await reader?.read()) read(chunk.value);
  }

  private async request(method: string, path: string, body?: unknown, loginFor = '', signal?: AbortSignal): Promise<Response> {
    const used = token.peek();
    const headers: Record<string, string> = { 'X-Panal-Session': used };
    const isFile = body instanceof Blob;
    if (body !== undefined) headers['Content-Type'] = isFile ? 'application/octet-stream' : 'application/json';
    if (loginFor) headers['X-Panal-Login'] = encodeURIComponent(loginFor);
    const response = await fetch(this.base + path, { method, headers, body: isFile ? body : body === undefined ? null : JSON.stringify(body), signal: signal ?? null });
    if (response.status === 401) forgetToken(used);
    if (!response.ok) throw await errorOf(response);
    return response;
  }

  private async call<T>(method: string, path: string, body?: unknown, loginFor = '', signal?: AbortSignal): Promise<T> {
    const text = await (await this.request(method, path, body, loginFor, signal)).text();
    return (text ? JSON.parse(text) : undefined) as T;
  }

  socket(path: string): WebSocket {
    const url = new URL(this.base + path, location.href);
    url.protocol = url.protocol.replace('http', 'ws');
    const socket = new WebSocket(url, ['panal', token.peek()]);
    socket.binaryType = 'arraybuffer';
    return socket;
  }

  /** Streams a response in chunks. Settles when the response ends or `signal` aborts it. */
  stream(path: string, onChunk: (chunk: Uint8Array) => void, signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const used = token.peek();
      const socket = this.socket(path);
      const stop = () => socket.close();
      signal.addEventListener('abort', stop);
      socket.onmessage = ({ data }: MessageEvent<ArrayBuffer | string>) => {
        if (typeof data !== 'string' && !signal.aborted) onChunk(new Uint8Array(data));
      };
      socket.onclose = ({ code, reason }) => {
        signal.removeEventListener('abort', stop);
        if (signal.aborted || code === 1000) return resolve();
        if (code === firstStatusCode + 401) forgetToken(used);
        reject(new ApiError(code >= firstStatusCode ? code - firstStatusCode : 0, reason));
      };
    });
  }

  /** Streams a response of newline-delimited JSON. */
  lines<T>(path: string, onLine: (line: T) => void, signal: AbortSignal): Promise<void> {
    return this.stream(path, lineReader(onLine), signal);
  }
}
