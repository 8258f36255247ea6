// A stream of JSON lines that reconnects with exponential backoff until it is stopped.
import { signal } from '@preact/signals';
import { type ApiClient, ApiError } from './client';

/** The server sends a heartbeat every 30 seconds. Two missed heartbeats mean that the connection is dead. */
const idleTimeoutMs = 65_000;
const minBackoffMs = 500;
const maxBackoffMs = 5_000;

export class Feed<T> {
  /** Whether the feed is connected, and the error that last ended it. */
  readonly live = signal(false);
  readonly lastError = signal<ApiError | null>(null);
  private readonly controller = new AbortController();

  constructor(engine: ApiClient, path: string, onLine: (line: T) => void) {
    void this.run(engine, path, onLine);
  }

  stop(): void {
    this.controller.abort();
  }

  private async run(engine: ApiClient, path: string, onLine: (line: T) => void): Promise<void> {
    let backoff = minBackoffMs;
    while (!this.controller.signal.aborted) {
      const attempt = new AbortController();
      const stop = () => attempt.abort();
      this.controller.signal.addEventListener('abort', stop);
      let idleTimer = setTimeout(stop, idleTimeoutMs);
      const handleLine = (line: T) => {
        clearTimeout(idleTimer);
        idleTimer = setTimeout(stop, idleTimeoutMs);
        backoff = minBackoffMs;
        this.live.value = true;
        this.lastError.value = null;
        onLine(line);
      };
      try {
        await engine.lines(path, handleLine, attempt.signal);
      } catch (error) {
        this.lastError.value = error instanceof ApiError ? error : new ApiError(0, String(error));
      }
      clearTimeout(idleTimer);
      this.controller.signal.removeEventListener('abort', stop);
      this.live.value = false;
      if (!this.controller.signal.aborted) await new Promise((resolve) => setTimeout(resolve, backoff));
      backoff = Math.min(backoff * 2, maxBackoffMs);
    }
  }
}
