// Parses Docker's log stream into lines. The stream is multiplexed with 8-byte headers, or raw if the task has a TTY.
export interface LogLine {
  key: number;
  /** The daemon's timestamp with nanoseconds, which sorts correctly as text. */
  time: string;
  /** The ID of the task that wrote the line, or '' if it is unknown. */
  task: string;
  text: string;
}

const headerBytes = 8;
let lineCount = 0; // Shared, so that keys are unique across readers.

/** Terminal escape sequences and control characters. */
// oxlint-disable-next-line no-control-regex
const controlSequences = /\u001b\[[0-9;?]*[ -/]*[@-~]|\u001b\][^\u0007\u001b]*(?:\u0007|\u001b\\)|[\u0000-\u0008\u000b-\u001f\u007f]/g;
const linePattern = /^(\d{4}-\d\d-\d\dT\S+) (?:(?:\S*,)?com\.docker\.swarm\.task\.id=(\w+)\S* )?(.*)$/s;

export const stripControls = (text: string): string => text.replace(controlSequences, '');

const isFramed = (bytes: Uint8Array): boolean => (bytes[0] ?? 3) <= 2 && !bytes[1] && !bytes[2] && !bytes[3];

export class LogReader {
  /** `defaultTask` is used for lines that do not name their task. */
  constructor(private readonly defaultTask = '') {}

  private rest = new Uint8Array();
  private text = '';
  private framed: boolean | undefined;
  private readonly decoder = new TextDecoder();

  /** Returns the lines that this chunk completes. */
  read(chunk: Uint8Array): LogLine[] {
    const bytes = new Uint8Array(this.rest.length + chunk.length);
    bytes.set(this.rest);
    bytes.set(chunk, this.rest.length);
    this.rest = new Uint8Array();
    if (this.framed === undefined && bytes.length < headerBytes) {
      this.rest = bytes;
      return [];
    }
    this.framed ??= isFramed(bytes);
    if (!this.framed) return this.lines(this.decoder.decode(bytes, { stream: true }));
    const out: LogLine[] = [];
    let offset = 0;
    while (offset + headerBytes <= bytes.length) {
      const size = new DataView(bytes.buffer, bytes.byteOffset + offset).getUint32(4);
      if (offset + headerBytes + size > bytes.length) break;
      const payload = bytes.subarray(offset + headerBytes, offset + headerBytes + size);
      out.push(...this.lines(this.decoder.decode(payload, { stream: true })));
      offset += headerBytes + size;
    }
    this.rest = bytes.slice(offset);
    return out;
  }

  private lines(text: string): LogLine[] {
    const all = (this.text + text).split('\n');
    this.text = all.pop() ?? '';
    return all.map((line) => {
      const [, time = '', task = this.defaultTask, message = line] = linePattern.exec(line) ?? [];
      lineCount += 1;
      return { key: lineCount, time, task, text: stripControls(message) };
    });
  }
}

/** Merges new lines by timestamp, because lines from different nodes arrive out of order. Keeps the last `max`. */
export function mergeLines(lines: readonly LogLine[], added: readonly LogLine[], max: number): LogLine[] {
  const out = [...lines, ...added];
  const last = lines.at(-1);
  const inOrder = added.every((line, i) => line.time >= (added[i - 1] ?? last ?? line).time);
  if (!inOrder) out.sort((a, b) => (a.time < b.time ? -1 : a.time > b.time ? 1 : a.key - b.key));
  return out.slice(-max);
}
