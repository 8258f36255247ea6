// A stream of lines that is taken up again whenever it breaks, for as long as somebody wants it.
import { signal } from '@preact/signals';
import { type Engine, Refusal } from './client';

/** The server sends an empty line every 30 s; after two that did not come the connection is taken for dead. */
const longestSilenceMs = 65_000;
const shortestPauseMs = 500;
const longestPauseMs = 5_000;

export class Feed<T> {
  /** Whether lines come; what the last failure said. */
  readonly live = signal(false);
  readonly trouble = signal<Refusal | null>(null);
  private readonly end = new AbortController();

  constructor(engine: Engine, path: string, onLine: (line: T) => void) {
    void this.run(engine, path, onLine);
  }

  stop(): void {
    this.end.abort();
  }

  private async run(engine: Engine, path: string, onLine: (line: T) => void): Promise<void> {
    let pause = shortestPauseMs;
    while (!this.end.signal.aborted) {
      const attempt = new AbortController();
      const stop = () => attempt.abort();
      this.end.signal.addEventListener('abort', stop);
      let silence = setTimeout(stop, longestSilenceMs);
      const heard = (line: T) => {
        clearTimeout(silence);
        silence = setTimeout(stop, longestSilenceMs);
        pause = shortestPauseMs;
        this.live.value = true;
        this.trouble.value = null;
        onLine(line);
      };
      try {
        await engine.lines(path, heard, attempt.signal);
      } catch (error) {
        this.trouble.value = error instanceof Refusal ? error : new Refusal(0, String(error));
      }
      clearTimeout(silence);
      this.end.signal.removeEventListener('abort', stop);
      this.live.value = false;
      if (!this.end.signal.aborted) await new Promise((resolve) => setTimeout(resolve, pause));
      pause = Math.min(pause * 2, longestPauseMs);
    }
  }
}
